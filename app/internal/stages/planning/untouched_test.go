package planning

import (
	"crypto/rand"
	"os"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestUntouched(t *testing.T) {
	t.Parallel()
	web := stagetest.Layout{"web/package.json": "{}"}
	declared := func(fields string) stagetest.Layout {
		return stagetest.Layout{"chant.workspace.json": `{"name":"estate","schema":1,` + fields + `}`}
	}
	ruled := stagetest.Layout{"chant.config.json": `{"terraform":{"roots":{"a":{"dir":"a"},"b":{"dir":"b"}},"rules":[{"match":"new/{x}"}]}}`}
	onlyB := declared(`"x-bot":{"plan":{"paths":["b/**"]}}`)
	twoProjects := declared(`"members":[{"name":"top","dir":".","kind":"chant"},{"name":"m","dir":"m","kind":"chant"}]`).State("m/c", "c").
		With("m/chant.config.json", `{"terraform":{"roots":{"c":{"dir":"c"}}}}`).
		With("m/c.component.json", stagetest.Layout{}.Component("c", "c", "")["c.component.json"])
	linked := stagetest.Layout{"a.component.json@": "defs/a.json", "defs/a.json": stagetest.Layout{}.Component("a", "a", "")["a.component.json"]}
	for name, tt := range map[string]struct {
		base, change, later stagetest.Layout // later is merged after the branch began
		fork, want          bool
	}{
		"an unrelated file":          {change: web, want: true},
		"behind a change to a root":  {change: web, later: stagetest.Edits("a"), want: true},
		"beside a member":            {base: twoProjects, change: web, want: true},
		"outside plan.paths":         {base: onlyB, change: stagetest.Edits("a"), want: true},
		"a new file in a root":       {change: stagetest.Edits("a")},
		"a lock file":                {change: stagetest.Layout{"a/.terraform.lock.hcl": "# new"}},
		"a deleted file":             {change: stagetest.Layout{"a/backend.tf": ""}},
		"the second environment":     {change: stagetest.Edits("b")},
		"a member's root":            {base: twoProjects, change: stagetest.Edits("m/c")},
		"a module":                   {base: stagetest.Edits("mod").With("a/m.tf", `module "m" { source = "../mod" }`), change: stagetest.Layout{"mod/more.tf": "# more"}},
		"a module that main adopted": {base: stagetest.Edits("mod"), change: stagetest.Layout{"mod/more.tf": "# more"}, later: stagetest.Layout{"a/m.tf": `module "m" { source = "../mod" }`}},
		"a root without a component": {base: stagetest.Layout{"a.component.json": ""}, change: stagetest.Edits("a")},
		"a root that a rule matches": {base: ruled, change: stagetest.Edits("new/x")},
		"beside a rule":              {base: ruled, change: stagetest.Edits("example"), want: true},
		"an undeclared backend":      {change: stagetest.Layout{}.State("lab", "lab")},
		"the approval rules":         {base: onlyB, change: stagetest.Layout{}.Envs(`{"name":"dev"}`)},
		"a new component":            {change: stagetest.Layout{}.Component("a2", "a", "")},
		"a linked component":         {base: linked, change: stagetest.Layout{"defs/a.json": "{}"}},
		"an Op":                      {change: stagetest.Layout{"ops/x.op.json": "{}"}},
		"the signers":                {change: stagetest.Layout{".chant/allowed_signers": "# none"}},
		"a conflict":                 {change: web, later: stagetest.Layout{"web/package.json": "[]"}},
		"an invalid base":            {base: stagetest.Layout{"a.component.json": "{"}, change: web},
		"no environment on main":     {base: stagetest.Layout{}.Envs(`{"name":"dev","branch":"release"}`), change: web},
		"a fork":                     {change: web, fork: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			stagetest.Layout{}.Envs(devAndProd).Roots(`"a":{"dir":"a"},"b":{"dir":"b"}`).Component("a", "a", "").Component("b", "b", "").
				State("a", "a").State("b", "b").Commit(t, remote, "main")
			gittest.Run(t, remote, "branch", "change", tt.base.Commit(t, remote, "main"))
			change := engine.Change{Number: 1, Head: tt.change.Commit(t, remote, "change"), BaseBranch: "main", Fork: tt.fork}
			tip, client := tt.later.Commit(t, remote, "main"), stagetest.NewClient(t, remote)
			stagetest.Must(t, client.FetchBranch(t.Context(), "main"))
			// Without drivers and credentials, any attempt to plan panics.
			st := &stage.Stage{Kinds: stagetest.Kinds(), Dir: t.TempDir(), DefaultEnv: "local", NewID: rand.Text}
			if got, err := Untouched(t.Context(), st, client, change, tip); got != tt.want || err != nil {
				t.Errorf("got %v, %v, want %v", got, err, tt.want)
			}
			if left, _ := os.ReadDir(st.Dir); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}
