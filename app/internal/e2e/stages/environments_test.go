//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

const workspaceFile = "chant.workspace.json"

// push commits a replacement in a file to main, and does not record it.
func (e *estate) push(file, from, to string) {
	text := strings.Replace(e.git("show", e.tip+":"+file), from, to, 1) + "\n"
	e.tip = gittest.Write(e.t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{file: []byte(text)}})
}

// declare replaces the environments on main.
func (e *estate) declare(envs ...string) {
	text := strings.Replace(estateDeclaration, `{"name": "prod", "branch": "main", "applyOnMerge": true}`, strings.Join(envs, ","), 1)
	e.tip = gittest.Write(e.t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{workspaceFile: []byte(text)}})
}

// envWith declares an environment that only one person approves for.
func envWith(name, component, approver string) string {
	return fmt.Sprintf(`{"name": %q, "gate": "%s-apply", "applyOnMerge": true, "components": [%q], "approvers": ["github:%s"]}`, name, name, component, approver)
}

func (e *estate) tryApply(in applying.ApplyInput) (*applying.Apply, error) {
	in.Client, in.Branch, in.Dir, in.Journal = e.client(), "main", e.t.TempDir(), noJournal{}
	return applying.Run(e.t.Context(), e.Stage, in)
}

// applyIn makes the tip green, applies it to an environment and checks the status.
func (e *estate) applyIn(env string, want report.Status) *applying.Apply {
	e.t.Helper()
	e.git("update-ref", "refs/tags/ci/green/"+e.tip, e.tip)
	a, err := e.tryApply(applying.ApplyInput{Env: env})
	e.check(err)
	if a.Report.Status != want {
		e.t.Fatalf("%s is %s, want %s: %s %v", env, a.Report.Status, want, a.Report.Message, runview.AllWarnings(a))
	}
	return a
}

// approveAs approves the plan that an apply waits with.
func (e *estate) approveAs(login string, a *applying.Apply) (err error) {
	in := approving.HandApproval{Client: e.client(), Approval: gate.Approval{Act: gate.Act{Op: a.Op, Gate: a.Report.Gate, By: "github:" + login}}}
	in.Declaration, err = in.Client.Declaration(e.t.Context(), e.tip)
	if err == nil {
		_, err = approving.Approve(e.t.Context(), e.Stage, in)
	}
	return err
}

// changeApprover edits the stored approvals of an op, to get one that the approve command would refuse.
func (e *estate) changeApprover(op, from, to string) {
	e.check(repository.Pushed(e.client().Ledger.Update(e.t.Context(), "Edit", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		data, _, err := snap.Read(gate.Path("", op))
		return []ledger.File{{Path: gate.Path("", op), Content: []byte(strings.ReplaceAll(string(data), "github:"+from, "github:"+to))}}, err
	})))
}

func TestContentsComeFromTheAppliedCommit(t *testing.T) {
	t.Parallel()
	cases := map[string]func(*estate){
		"an environment that only a newer commit declares": func(e *estate) {
			e.push(estateTF, "x = 1", "x = 2")
			e.git("update-ref", "refs/tags/ci/green/"+e.tip, e.tip)
			e.declare(envWith("prod", "none", "alice"), envWith("dev", "app", "alice"))
			_, err := e.tryApply(applying.ApplyInput{Env: "dev"})
			e.contains(fmt.Sprint(err), "does not declare environment dev")

			undeclared := gittest.Write(e.t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{workspaceFile: nil}})
			e.git("update-ref", "refs/tags/ci/green/"+undeclared, undeclared)
			e.declare(envWith("prod", "app", "alice"))
			_, err = e.tryApply(applying.ApplyInput{Env: "prod"})
			e.contains(fmt.Sprint(err), "does not declare environment prod")
		},
	}
	for name, field := range map[string]string{"components": `"components": ["typo"]`, "vars": `"vars": {"size": 2}`} {
		cases["a red commit changes "+name] = func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			approved := e.merge(1).Commit
			e.push(workspaceFile, `"applyOnMerge"`, field+`, "applyOnMerge"`)
			if r := e.applyAt(approved).Report; r.Status != report.Applied {
				e.t.Errorf("the approved commit is %s: %s", r.Status, r.Message)
			}
		}
		cases["the record is late, after a change of "+name] = func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.push(estateTF, "x = 1", "x = 2")
			p := e.forge.pulls[1]
			p.State, p.MergeCommit = "merged", e.tip
			e.edit(2, workspaceFile, `"applyOnMerge"`, field+`, "applyOnMerge"`)
			e.merge(2)
			if r := e.applyAt(p.MergeCommit).Report; r.Status != report.Applied {
				e.t.Errorf("the approved commit is %s: %s", r.Status, r.Message)
			}
		}
	}
	runEstates(t, cases)
}
