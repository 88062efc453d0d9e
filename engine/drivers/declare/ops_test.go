package declare

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

const releaseExample = "../../../examples/release"

// loadRelease loads the example's Op after replacing text in it.
func loadRelease(t *testing.T, oldNew ...string) (*project.Op, project.Project, error) {
	t.Helper()
	w, err := Options{}.Load(releaseExample)
	if err != nil {
		t.Fatal(err)
	}
	p := w.Projects[slices.IndexFunc(w.Projects, func(p project.Project) bool { return p.ProjectName == "" })]
	text, err := os.ReadFile(filepath.Join(releaseExample, "release.op.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	n, err := Parse([]byte(strings.NewReplacer(oldNew...).Replace(string(text))), "release.op.yaml")
	if err != nil {
		return nil, p, err
	}
	op, err := project.ParseOp(n)
	if err == nil {
		p, err = w.WithOp(p, op)
	}
	return op, p, err
}

func TestAnOpsGateBindsEveryPartOfItsChangeSet(t *testing.T) {
	t.Parallel()
	op, p, err := loadRelease(t)
	if err != nil {
		t.Fatal(err)
	}
	if got := op.Parts(4); !slices.Equal(got, []int{0, 1, 2}) || !op.Binds(4, 5) {
		t.Errorf("the gate binds steps %v", got)
	}
	if got := p.Claims()["estate"]; got != "estate" {
		t.Errorf("the root belongs to component %q", got)
	}
}

func TestABrokenOpIsRefusedWithItsLine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ old, with, want string }{
		{"name: release", "name: other", `:1: name: is "other", but the file is named "release"`},
		{"kind: terraformPlan", "kind: terraformplan", `:6: phases[0].steps[0].kind: "terraformplan" is not known; did you mean "terraformPlan"?`},
		{"root: estate", "root: estat", `:6: terraformPlan.root: there is no root "estat"; did you mean "estate"?`},
		{"cwd: delivery", "cwd: estate", `:7: lifecyclePlanChangeSet.cwd: "estate" is not a project`},
		{"env: prod", "env: dev", `:7: lifecyclePlanChangeSet.env: there is no environment "dev"`},
		{"env: prod", "environment: prod", `:7: phases[0].steps[1].environment: unknown field`},
		{"member: warden", "member: estate", `:8: phases[0].steps[2].member: "estate" is named by the step at line 6 too`},
		{"id: warden", "id: estate", `:8: phases[0].steps[2].id: "estate" is the id of the step at line 6 too`},
		{"planner: warden", "planner: tofu", `:8: phases[0].steps[2].planner: "tofu" is not allowed; use chant or warden`},
		{"file: warden", "file: ../warden", `:8: readChangeSetPart.file: "../warden.plan.json" leaves the checkout`},
		{"@warden.part", "@wardn.part", `:9: phases[0].steps[3].parts[2]: no step has the id "wardn"; did you mean "warden"?`},
		{"@warden.part", "@delivery.part", `:9: phases[0].steps[3].parts[2]: "@delivery.part" is listed twice`},
		{"@estate.changeSet", "@estate.part", `:9: phases[0].steps[3].parts[0]: the terraformPlan step "estate" has no output "part"`},
		{"phase: Plan", "phase: Plan\n    parallel: true", `:10: phases[0].steps[3].parts[0]: the step "estate" at line 7 has not ended`},
		{"@change-set.digest", "@change-set.summary", `:12: phases[1].steps[0].plan: "@change-set.summary" cannot be used here`},
		{"@change-set.digest", "change-set", `:12: phases[1].steps[0].plan: "change-set" is not a reference`},
		{`, plan: "@change-set.digest"`, "", `:12: phases[1].steps[0].plan: is required`},
		{`"@estate.changeSet", `, "", `:15: phases[2].steps[0].planFile: no earlier gate binds this plan`},
		{"terraformApply, root: estate", "terraformApply, root: other", `:15: phases[2].steps[0].planFile: is the plan of root "estate", not of "other"`},
		{"  - phase: Apply\n    steps:\n", "      - {kind: gate, gate: approve-release, plan: \"@estate.planDigest\"}\n", `:13: phases[1].steps[1].gate: "approve-release" is the gate at line 12 too`},
	} {
		if _, _, err := loadRelease(t, c.old, c.with); err == nil || !strings.Contains(err.Error(), "release.op.yaml"+c.want) {
			t.Errorf("with %q: got %v, want %s", c.with, err, c.want)
		}
	}
	_, _, err := loadRelease(t, "  - phase: Apply\n    steps:\n", "", "phase: Approve", "phase: Approve\n    parallel: true")
	if err == nil || !strings.Contains(err.Error(), "no earlier gate binds this plan") {
		t.Errorf("an apply beside its gate: %v", err)
	}
}
