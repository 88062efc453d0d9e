//go:build e2e || soak

package stages_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/rootstate"
)

const (
	configFile = "chant.config.json"
	backendOfB = "terraform {\n  backend \"gcs\" { bucket = \"b\" }\n}\n# b"
	readsB     = "data terraform_remote_state b {\n  backend = \"gcs\"\n  config = { bucket = \"b\" }\n}\n"
)

// declareRoots opens a pull request after which the roots are app and those named. A new one has the value n.
func (e *estate) declareRoots(number int, roots ...string) {
	e.edit(number, "README.md", "text", "text")
	files := stagetest.Readers(e.t, "off", append(roots, "app")...)
	existing := strings.Fields(e.git("ls-tree", "-r", "--name-only", e.tip))
	for name := range files {
		if strings.HasSuffix(name, ".tf") {
			files[name] = []byte("# n = 1\n")
		}
	}
	wanted := maps.Clone(files)
	for _, name := range existing {
		if wanted[strings.Replace(name, "text.tf", "main.tf", 1)] != nil && name != configFile {
			delete(files, name)
		} else if strings.HasSuffix(name, ".tf") || strings.HasSuffix(name, ".component.json") {
			files[name] = nil
		}
	}
	p := e.forge.pulls[number]
	p.Head = gittest.Write(e.t, e.remote, gittest.Commit{Branch: fmt.Sprint("pr", number), From: p.Head, Files: files})
}

func (e *estate) approveAndMerge(number int) {
	e.t.Helper()
	e.check(e.approvePull("alice", number))
	e.merge(number)
}

func (e *estate) abandon(number int, root string) {
	e.edit(number, configFile, `"compose"`, `"abandon":["`+root+`"],"compose"`)
}

func (e *estate) stateChanges(number int) string {
	return strings.Join(e.plan(number).Report.StateChanges, "\n")
}

// has applies the tip, and compares the exit code and the values of b, c and n. A destroyed one is empty.
func (e *estate) has(code int, want string) *applying.Apply {
	e.t.Helper()
	a, state := e.apply("111"), e.planner.state
	if got := state["b"] + "," + state["c"] + "," + state["n"]; got != want || a.Report.ExitCode() != code {
		e.t.Fatalf("exit %d with %s, want %d and %s: %s %+v", a.Report.ExitCode(), got, code, want, a.Report.Message, a.Report.Members)
	}
	return a
}

var removalHistories = map[string]func(*estate){
	"an approved removal destroys once": func(e *estate) {
		e.declareRoots(1, "c")
		e.contains(e.stateChanges(1), "root b is removed, so this plan destroys")
		e.approveAndMerge(1)
		e.has(0, ",1,")
		e.planner.state["b"] = "9"
		e.mergeApproved(2, rootC, "= 1", "= 2")
		e.has(0, "9,2,")
	},
	"an unapproved removal waits": func(e *estate) {
		e.declareRoots(1, "c")
		e.merge(1)
		e.open(e.has(3, "1,1,"))
		e.has(0, ",1,")
	},
	"the destroy uses the applied code": func(e *estate) {
		e.mergeUnapproved(1, rootB, "# b", "# c")
		e.declareRoots(2, "c")
		e.approveAndMerge(2)
		e.has(0, ",1,")
	},
	"another pull request does not approve the removal": func(e *estate) {
		e.edit(2, "c.component.json", `"Apply"`, `"Deploy"`)
		e.declareRoots(1, "c")
		e.merge(1)
		e.approveAndMerge(2)
		e.has(3, "1,1,")
	},
	"abandoned": func(e *estate) {
		e.declareRoots(1, "c")
		e.abandon(1, "b")
		e.contains(e.stateChanges(1), "stay in place")
		e.merge(1)
		e.has(0, "1,1,")
	},
	"a destroy that cannot be planned can be abandoned": inSoak(func(e *estate) {
		e.declareRoots(1, "c")
		e.approveAndMerge(1)
		e.planner.down = "b"
		e.contains(e.has(1, "1,1,").Set.Members["b"].Error, `add to chant.config.json: {"terraform":{"abandon":["b"]}}`)
		e.abandon(2, "b")
		e.merge(2)
		e.has(0, "1,1,")
	}),
	"a finished destroy need not plan again": inSoak(func(e *estate) {
		e.declareRoots(1, "c")
		e.edit(1, rootC, "= 1", "= 2")
		e.approveAndMerge(1)
		e.failRoot("c")
		e.has(1, ",1,")
		e.planner.down, e.planner.before = "b", nil
		e.mergeApproved(2, rootC, "= 2", "= 3")
		e.has(0, ",3,")
	}),
	"a root that never applied is not destroyed": inSoak(func(e *estate) {
		e.planner.state["n"] = "5"
		e.declareRoots(1, "b", "c", "n")
		e.merge(1)
		e.has(3, "1,1,5")
		e.declareRoots(2, "b", "c")
		e.contains(e.stateChanges(2), "nothing is destroyed")
		e.merge(2)
		e.has(0, "1,1,5")
	}),
	"a failed first apply is destroyed, even after a failed destroy": inSoak(func(e *estate) {
		e.declareRoots(1, "b", "c", "n")
		e.contains(fmt.Sprint(e.plan(1).Report.NoState), "[n]")
		e.approveAndMerge(1)
		e.failRoot("n")
		e.has(1, "1,1,")
		e.planner.state["n"] = "1"
		e.declareRoots(2, "b", "c")
		e.approveAndMerge(2)
		e.has(1, "1,1,1")
		e.planner.before = nil
		e.mergeDocs(3)
		e.check(applying.EndHolds(e.t.Context(), e.client(), "", "prod", rootstate.Scope{All: true}))
		e.has(0, "1,1,")
	}),
	"a disabled root is not destroyed": func(e *estate) {
		e.edit(1, rootB, "# b", "resource a b {}\n# b")
		e.mergeUnapproved(1, "b.component.json", `"name"`, `"enabled":false,"name"`)
		e.has(0, "1,1,")
		e.declareRoots(2, "c")
		e.contains(e.plan(2).Set.Members["b"].Error, "it was disabled")
	},
	"what a new root manages is not destroyed": func(e *estate) {
		e.declareRoots(1, "c", "n")
		e.edit(1, "roots/n/main.tf", "# n", "# b")
		e.contains(e.plan(1).Set.Members["b"].Error, "root n now manages its a.b")
	},
	"a dependent is destroyed first": func(e *estate) {
		e.mergeUnapproved(1, "c.component.json", "[]", `["b"]`)
		e.has(0, "1,1,")
		e.declareRoots(2)
		e.approveAndMerge(2)
		e.failRoot("c")
		e.contains(fmt.Sprint(e.has(1, "1,1,").Report.Selection.Waves), "[[c] [b]]")
	},
	"a removed root goes before the changes of what it needed": inSoak(func(e *estate) {
		e.mergeUnapproved(1, "c.component.json", "[]", `["b"]`)
		e.has(0, "1,1,")
		e.declareRoots(2, "b")
		e.contains(fmt.Sprint(e.plan(2).Report.Selection.Waves), "[[c]]")
		e.edit(2, rootB, "= 1", "= 2")
		e.approveAndMerge(2)
		e.contains(fmt.Sprint(e.has(0, "2,,").Report.Selection.Waves), "[[c] [b]]")
	}),
	"the component's gate guards the destroy": inSoak(func(e *estate) {
		e.mergeUnapproved(1, "b.component.json", `"steps":[`, `"steps":[{"kind":"gate","gate":"owner"},`)
		e.has(0, "1,1,")
		e.declareRoots(2, "c")
		e.approveAndMerge(2)
		e.contains(fmt.Sprint(e.has(3, "1,1,").AtGate), "[b]")
	}),
	"a reverted removal does not approve the next": inSoak(func(e *estate) {
		e.declareRoots(1, "c")
		e.approveAndMerge(1)
		e.declareRoots(2, "b", "c")
		e.mergeUnapproved(2, rootB, "# n", "# b")
		e.declareRoots(3, "c")
		e.merge(3)
		e.open(e.has(3, "1,1,"))
		e.has(0, ",1,")
	}),
	"a rebase merge keeps the approval of its removal": inSoak(func(e *estate) {
		e.edit(1, rootB, "= 1", "= 2")
		e.declareRoots(1, "c")
		e.check(e.approvePull("alice", 1))
		e.land(1, e.forge.pulls[1].Head)
		e.has(0, ",1,")
	}),
	"a protection that has not applied": inSoak(func(e *estate) {
		e.mergeUnapproved(1, rootB, "# b", "resource a b {\n  lifecycle { prevent_destroy = true }\n}\n# b")
		e.declareRoots(2, "c")
		e.contains(e.plan(2).Set.Members["b"].Error, "protects or forgets a resource in "+rootB)
	}),
	"a move that has not applied": inSoak(func(e *estate) {
		e.mergeUnapproved(1, rootB, "# b", backendOfB)
		e.declareRoots(2, "c")
		e.contains(e.plan(2).Set.Members["b"].Error, "moves its state")
	}),
	"abandoned under a name that has not applied": inSoak(func(e *estate) {
		e.edit(1, configFile, `"b":`, `"data":`)
		e.mergeUnapproved(1, "b.component.json", `"root":"b"`, `"root":"data"`)
		e.declareRoots(2, "c")
		e.abandon(2, "data")
		e.merge(2)
		e.has(0, "1,1,")
	}),
	"deleting the abandon entry destroys nothing": inSoak(func(e *estate) {
		e.declareRoots(1, "c")
		e.approveAndMerge(1)
		e.abandon(2, "b")
		e.merge(2)
		e.mergeUnapproved(3, configFile, `["b"]`, "[]")
		e.has(0, "1,1,")
	}),
	"what an earlier apply imported is not destroyed": inSoak(func(e *estate) {
		e.mergeUnapproved(1, rootC, "# c", "import { to = a.b }\n# b = 1\n# c")
		e.has(0, "1,1,")
		e.edit(3, rootB, "= 1", "= "+destroyed)
		e.contains(fmt.Sprint(e.plan(3).Set.Side().Objections("b")), "it destroys a.b, and root c has an object with the same ID")
		e.declareRoots(2, "c")
		e.contains(e.plan(2).Set.Members["b"].Error, "root c now manages its a.b")
		e.mergeUnapproved(4, rootC, "import { to = a.b }\n", "")
		e.has(0, "1,1,")
		for i, code := range []string{"resource a b {}", `module m { source = "acme/m/a" }`} {
			pull := 6 + i
			e.edit(pull, rootC, "# c", code+"\n# c")
			e.edit(pull, rootB, "= 1", "= "+destroyed)
			e.contains(fmt.Sprint(e.plan(pull).Set.Side().Objections("b")), "it destroys a.b, and root c has an object with the same ID")
		}
		e.declareRoots(5, "c")
		e.contains(fmt.Sprint(e.plan(5).Set.Side().Objections("b")), "root c has an object with the same ID")
		e.waive(5, "b")
		e.approveAndMerge(5)
		e.has(0, ",1,")
	}),
	"a root that is still read": func(e *estate) {
		e.edit(1, rootB, "# b", backendOfB)
		e.mergeUnapproved(1, rootC, "# c", readsB+"# c")
		e.has(0, "1,1,")
		e.declareRoots(2, "c")
		e.contains(e.plan(2).Set.Members["b"].Error, "still read by c")
		e.edit(3, rootB, `bucket = "b"`, `bucket = "new"`)
		e.contains(e.plan(3).Set.Members["b"].Error, "the old one is still read by c")
		e.edit(3, rootC, `bucket = "b"`, `bucket = "new"`)
		e.contains(e.stateChanges(3), "the new state has the same")
	},
	"a root that deployed code reads goes after that reader's change": inSoak(func(e *estate) {
		e.edit(1, rootB, "# b", backendOfB)
		e.mergeUnapproved(1, rootC, "# c", readsB+"# c")
		e.has(0, "1,1,")
		e.declareRoots(2, "c")
		e.edit(2, rootC, readsB+"# c = 1", "# c = 2")
		e.approveAndMerge(2)
		e.failRoot("c")
		e.contains(fmt.Sprint(e.has(1, "1,1,").Report.Selection.Waves), "[[c] [b]]")
	}),
	"its environment is removed too": inSoak(func(e *estate) {
		e.declareRoots(1, "c")
		e.edit(1, workspaceFile, `"prod"`, `"live"`)
		e.contains(e.plan(1).Set.Members["b"].Error, "its environment is removed too")
	}),
	"a removed workspace member is named": inSoak(func(e *estate) {
		const members = `"members": [{"name": "team", "dir": "scripts", "kind": "chant"}], `
		e.mergeUnapproved(1, workspaceFile, `"schema"`, members+`"schema"`)
		e.edit(2, workspaceFile, members, "")
		e.contains(e.stateChanges(2), "workspace member team is removed")
	}),
	"a state that is gone without a commit": inSoak(func(e *estate) {
		e.mergeApproved(1, rootB, "= 1", "= 2")
		e.has(0, "2,1,")
		delete(e.planner.state, "b")
		e.edit(2, rootB, "= 2", "= 3")
		e.contains(e.stateChanges(2), "does not have the state of its last apply, which had 1 resource")
		e.approveAndMerge(2)
		e.has(3, ",1,")
		e.edit(3, rootB, "= 3", "= 4")
		e.waive(3, "b")
		e.approveAndMerge(3)
		e.has(0, "4,1,")
	}),
}

func TestRemovals(t *testing.T) {
	t.Parallel()
	runInBothModes(t, removalHistories)
}

// runInBothModes plays histories by root. The soak repeats them with environments that apply as a whole.
func runInBothModes(t *testing.T, cases map[string]func(*estate)) {
	t.Helper()
	runByRoot(t, "", cases)
	if !testenv.Soak {
		return
	}
	for name, play := range ofLevel(cases) {
		t.Run(name+" by environment", func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b", "c")
			e.mergeDocs(99)
			e.has(0, "1,1,")
			play(e)
		})
	}
}
