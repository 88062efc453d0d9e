//go:build e2e || soak

package cli

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/examples"
)

// release runs the Op of that name, and checks its exit code and output.
func (w *workspace) release(want int, flags string, texts ...string) (result opResult) {
	w.t.Helper()
	command := func(ctx context.Context, h *Host, o RunOfOptions) error { return RunOp(ctx, h, "release", o) }
	w.expect(want, call(w, command, flags+" --json --isolation none --writable "+w.targets+" --terraform "+testenv.Planner(w.t)))
	w.reports(texts...)
	if err := json.Unmarshal([]byte(w.stdout), &result); err != nil && w.stdout != "" {
		w.t.Fatal(err)
	}
	return result
}

// stateHas checks a root's state; "" means that it has none.
func (w *workspace) stateHas(root, want string) {
	w.t.Helper()
	if got, _ := os.ReadFile(filepath.Join(w.targets, root+".tfstate")); !strings.Contains(string(got), want) || want == "" && len(got) > 0 {
		w.t.Fatalf("the state of %s is %q, want %q:\n%s", root, got, want, w.stderr)
	}
}

func rootsConfig(names ...string) string {
	var roots []string
	for _, name := range names {
		roots = append(roots, strings.ReplaceAll(`"NAME": {"dir": "NAME", "backendConfig": {"path": "TARGETS/NAME.tfstate"}}`, "NAME", name))
	}
	return `{"terraform": {"roots": {` + strings.Join(roots, ", ") + `}}}`
}

func rootWith(value string) string {
	return "terraform {\n backend \"local\" {}\n}\nresource \"terraform_data\" \"it\" { input = " + value + " }\noutput \"out\" { value = terraform_data.it.input }\n"
}

// opWith has one phase for each argument.
func opWith(phases ...string) string {
	return strings.Replace(component("release", "", phases...), "dependsOn: []\ndeploy:", "phases:", 1)
}

func planOf(root string) string { return "{id: " + root + ", kind: terraformPlan, root: " + root + "}" }

func gateOf(root string) string {
	return "{kind: gate, gate: ok-" + root + `, plan: "@` + root + `.planDigest"}`
}

func applyOf(root string) string {
	return "{kind: terraformApply, root: " + root + `, planFile: "@` + root + `.planFile"}`
}

func TestTheReleaseExample(t *testing.T) {
	t.Parallel()
	files, err := examples.Files("release")
	if err != nil {
		t.Fatal(err)
	}
	files["chant.config.json"] = rootsConfig("estate")
	w, aws := stackWorkspace(t, files)
	other := *w
	other.dir = t.TempDir()
	gittest.Run(t, other.dir, "clone", "-qb", "main", strings.TrimSpace(gittest.Run(t, w.dir, "remote", "get-url", "origin")), ".")
	approve := func(r opResult) {
		t.Helper()
		other.expect(Done, call(&other, Approve, "release approve-release --approver github:alice --plan "+r.Gate.Digest.String()))
	}

	madeUp := "release approve-release --env prod --approver github:alice --plan jcs1-sha256:" + strings.Repeat("1", 64)
	other.expect(Done, call(&other, Approve, madeUp))
	if !strings.HasPrefix(other.stdout, "recorded in advance") || strings.Contains(other.stdout, "approved") {
		t.Errorf("for a digest that no plan has:\n%s", other.stdout)
	}

	first := w.release(Refused, "", "chant approve release approve-release --env prod --plan", "planned: 3 to create, 1 to update")
	doc, err := changeset.Parse(first.ChangeSets["change-set"])
	if err != nil || !doc.Verify() || doc.Digest != first.Gate.Digest || len(doc.Members) != 3 {
		t.Fatalf("the gate does not bind the change set: %v\n%s", err, w.stdout)
	}
	other.expect(Failed, call(&other, Approve, madeUp))
	if want := "another plan waits at release approve-release: " + first.Gate.Digest.String(); !strings.Contains(other.stderr, want) {
		t.Errorf("no %q in:\n%s", want, other.stderr)
	}
	approve(first)

	// The plan of a warden, a tool that manages an organisation on the forge, is read from the working tree.
	w.write(filepath.Join(w.dir, "warden.plan.json"), strings.Replace(files["warden.plan.json"], "infra", "web", 1))
	second := w.release(Refused, "")
	if want := "approved " + first.Gate.Digest.String() + ", planned now " + second.Gate.Digest.String(); !strings.Contains(w.stderr, want) {
		t.Fatalf("no %q in:\n%s", want, w.stderr)
	}
	w.stateHas("estate", "")
	approve(second)
	if done := w.release(Done, ""); !slices.Equal(done.Applied, []string{"estate"}) || !slices.Equal(done.NotApplied, []string{"delivery", "warden"}) {
		t.Errorf("applied %q, and not %q", done.Applied, done.NotApplied)
	}
	w.stateHas("estate", "10.0.0.0/16")
	if left := aws.Leftovers(); len(left) > 0 {
		t.Errorf("planning left %q", left)
	}

	// Without the state, the same plan comes back, and needs a new approval.
	os.Remove(filepath.Join(w.targets, "estate.tfstate"))
	if again := w.release(Refused, "", "an earlier run used the last approval"); again.Gate.Digest != second.Gate.Digest {
		t.Errorf("the digest is %s, want %s", again.Gate.Digest, second.Gate.Digest)
	}

	w.write(filepath.Join(w.dir, "warden.plan.json"), `{"org": "example", "entries": [{"kind": "explode"}]}`)
	if failed := w.release(Failed, "", "release.op.yaml:8: warden: warden.plan.json: "); failed.Gate != nil {
		t.Error("a change set with a failed member waits for approval")
	}
	w.stateHas("estate", "")
}

func TestAnOpsApprovalIsForItsSourcesAndEnvironment(t *testing.T) {
	t.Parallel()
	op := opWith(planOf("net"), gateOf("net"), applyOf("net"))
	envs := func(dev string) string {
		return `{"name": "w", "schema": 1, "x-bot": {"envs": [{"name": "dev", "gate": "dev", "components": ["` + dev + `"]}, {"name": "prod", "components": ["net"]}]}}`
	}
	w := newWorkspace(t, map[string]string{
		"chant.workspace.json": envs("other"), "chant.config.json": rootsConfig("net"), "net/main.tf": rootWith(`"one"`), "ops/release.op.yaml": op,
	})
	w.release(Failed, "--env dev", "ops/release.op.yaml:3: root net: component net does not belong to environment dev")
	w.push(map[string]string{"chant.workspace.json": envs("net")})
	first := w.release(Refused, "--env prod")
	w.approve()
	w.release(7, "--env dev --gated-exit 7", "not approved yet")
	for _, change := range []map[string]string{{"net/main.tf": rootWith(`"one"`) + "locals {}\n"}, {"ops/release.op.yaml": op + "overview: new\n"}} {
		w.push(change)
		if r := w.release(Refused, "--env prod", "other sources"); r.Gate.Digest != first.Gate.Digest {
			t.Errorf("the digest is %s, want %s", r.Gate.Digest, first.Gate.Digest)
		}
		w.approve()
	}
	w.stateHas("net", "")
	w.release(Done, "--env prod", "ok-net is approved by github:alice")
	w.stateHas("net", "one")
	w.release(Done, "--env dev", "no changes to approve")
}
