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
	web := layout{"web/package.json": "{}"}
	declared := func(fields string) layout {
		return layout{"chant.workspace.json": `{"name":"estate","schema":1,` + fields + `}`}
	}
	ruled := layout{"chant.config.json": `{"terraform":{"roots":{"a":{"dir":"a"},"b":{"dir":"b"}},"rules":[{"match":"new/{x}"}]}}`}
	onlyB := declared(`"x-bot":{"plan":{"paths":["b/**"]}}`)
	member := declared(`"members":[{"name":"top","dir":".","kind":"chant"},{"name":"m","dir":"m","kind":"chant"}]`).state("m/c", "c").
		with("m/chant.config.json", `{"terraform":{"roots":{"c":{"dir":"c"}}}}`).
		with("m/c.component.json", layout{}.component("c", "c", "")["c.component.json"])
	linked := layout{"a.component.json@": "defs/a.json", "defs/a.json": layout{}.component("a", "a", "")["a.component.json"]}
	for name, tt := range map[string]struct {
		base, change, later layout // later is merged after the branch began
		fork, want          bool
	}{
		"an unrelated file":          {change: web, want: true},
		"behind a change to a root":  {change: web, later: edits("a"), want: true},
		"beside a member":            {base: member, change: web, want: true},
		"outside plan.paths":         {base: onlyB, change: edits("a"), want: true},
		"a new file in a root":       {change: edits("a")},
		"a lock file":                {change: layout{"a/.terraform.lock.hcl": "# new"}},
		"a deleted file":             {change: layout{"a/backend.tf": ""}},
		"the second environment":     {change: edits("b")},
		"a member's root":            {base: member, change: edits("m/c")},
		"a module":                   {base: edits("mod").with("a/m.tf", `module "m" { source = "../mod" }`), change: layout{"mod/more.tf": "# more"}},
		"a module that main adopted": {base: edits("mod"), change: layout{"mod/more.tf": "# more"}, later: layout{"a/m.tf": `module "m" { source = "../mod" }`}},
		"a root without a component": {base: layout{"a.component.json": ""}, change: edits("a")},
		"a root that a rule matches": {base: ruled, change: edits("new/x")},
		"beside a rule":              {base: ruled, change: edits("example"), want: true},
		"an undeclared backend":      {change: layout{}.state("lab", "lab")},
		"the approval rules":         {base: onlyB, change: layout{}.envs(`{"name":"dev"}`)},
		"a new component":            {change: layout{}.component("a2", "a", "")},
		"a linked component":         {base: linked, change: layout{"defs/a.json": "{}"}},
		"an Op":                      {change: layout{"ops/x.op.json": "{}"}},
		"the signers":                {change: layout{".chant/allowed_signers": "# none"}},
		"a conflict":                 {change: web, later: layout{"web/package.json": "[]"}},
		"an invalid base":            {base: layout{"a.component.json": "{"}, change: web},
		"no environment on main":     {base: layout{}.envs(`{"name":"dev","branch":"release"}`), change: web},
		"a fork":                     {change: web, fork: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			layout{}.envs(devAndProd).roots(`"a":{"dir":"a"},"b":{"dir":"b"}`).component("a", "a", "").component("b", "b", "").
				state("a", "a").state("b", "b").commit(t, remote, "main")
			gittest.Run(t, remote, "branch", "change", tt.base.commit(t, remote, "main"))
			change := engine.Change{Number: 1, Head: tt.change.commit(t, remote, "change"), BaseBranch: "main", Fork: tt.fork}
			tip, site := tt.later.commit(t, remote, "main"), stagetest.NewSite(t, remote)
			stagetest.Must(t, site.FetchBranch(t.Context(), "main"))
			// Without drivers and credentials, any attempt to plan panics.
			st := &stage.Stage{Kinds: stagetest.Kinds(), Dir: t.TempDir(), DefaultEnv: "local", NewID: rand.Text}
			if got, err := Untouched(t.Context(), st, site, change, tip); got != tt.want || err != nil {
				t.Errorf("got %v, %v, want %v", got, err, tt.want)
			}
			if left, _ := os.ReadDir(st.Dir); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}
