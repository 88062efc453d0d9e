package planning

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestWhichConflictsFailAPlan(t *testing.T) {
	t.Parallel()
	owned := `{"name":"estate","schema":1,"minReader":"0.108.0","x-bot":{"envs":[` + devAndProd + `],"rules":[{"name":"o","codeOwners":{"file":"docs/OWNERS"}}]}}`
	for name, tt := range map[string]struct {
		file              string // both branches write it, unless ours or later is set
		base, ours, later stagetest.Layout
		fails             bool
	}{
		"a README":                    {file: "README.md"},
		"a README in a root":          {file: "a/README.md"},
		"a module that nobody calls":  {file: "mod/main.tf"},
		"an edit of a deleted file":   {file: "notes.txt", base: stagetest.Layout{"notes.txt": "old"}, later: stagetest.Layout{"notes.txt": ""}},
		"a root":                      {file: "a/main.tf", fails: true},
		"another environment's root":  {file: "b/main.tf", fails: true},
		"a module":                    {file: "mod/main.tf", base: stagetest.Layout{"a/m.tf": `module "m" { source = "../mod" }`}, fails: true},
		"a var file":                  {file: "x.tfvars", base: stagetest.Layout{}.Roots(`"a":{"dir":"a","varFiles":["../x.tfvars"]},"b":{"dir":"b"}`), fails: true},
		"a README that a root reads":  {file: "README.md", base: stagetest.Layout{"a/m.tf": `locals { x = file("../README.md") }`}, fails: true},
		"a declaration":               {file: "chant.config.json", fails: true},
		"the signers":                 {file: ".chant/allowed_signers", fails: true},
		"the code owners":             {file: "docs/OWNERS", base: stagetest.Layout{"chant.workspace.json": owned, "docs/OWNERS": "# old"}, fails: true},
		"the submodules":              {file: ".gitmodules", fails: true},
		"a file and a directory":      {file: "data", base: stagetest.Layout{"a/m.tf": `locals { x = file("../data") }`}, later: stagetest.Layout{"data/x": "1"}, fails: true},
		"a root that the change ends": {file: "b/main.tf", ours: stagetest.Layout{"b/main.tf": "# ours", "b.component.json": ""}.Roots(`"a":{"dir":"a"}`), fails: true},
		"a root that the base ends":   {file: "b/main.tf", later: stagetest.Layout{"b/main.tf": "# later", "b.component.json": ""}.Roots(`"a":{"dir":"a"}`), fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			stagetest.Layout{}.Envs(devAndProd).Roots(`"a":{"dir":"a"},"b":{"dir":"b"}`).Component("a", "a", "").Component("b", "b", "").
				State("a", "a").State("b", "b").Commit(t, remote, "main")
			gittest.Run(t, remote, "branch", "change", tt.base.Commit(t, remote, "main"))
			write := func(l stagetest.Layout, branch string) string {
				if l == nil {
					l = stagetest.Layout{tt.file: "# " + branch}
				}
				return l.Commit(t, remote, branch)
			}
			in := PullInput{Head: write(tt.ours, "change"), BaseTip: write(tt.later, "main"), BaseBranch: "main", Env: "dev", Dir: t.TempDir()}
			in.Client = stagetest.NewClient(t, remote)
			stagetest.Must(t, in.Client.FetchBranch(t.Context(), "main"))
			stagetest.Must(t, in.Client.FetchBranch(t.Context(), "change"))
			merged, _, conflicts, err := in.Client.Clone.DraftMerge(t.Context(), in.BaseTip, in.Head)
			if err != nil || len(conflicts) != 1 || conflicts[0] != tt.file {
				t.Fatalf("conflicts %q: %v", conflicts, err)
			}
			st := &stage.Stage{Kinds: stagetest.Kinds(), Dir: t.TempDir(), DefaultEnv: "local", NewID: rand.Text}
			err = in.checkConflicts(t.Context(), st, merged, conflicts)
			if (err != nil) != tt.fails || tt.fails && (repository.ForUser(err) == nil || !strings.Contains(err.Error(), "conflict in "+tt.file)) {
				t.Errorf("got %v, want a failure: %v", err, tt.fails)
			}
		})
	}
}

const devAndProd = `{"name":"dev","gate":"dev","components":["a*"]},{"name":"prod","components":["b*"]}`
