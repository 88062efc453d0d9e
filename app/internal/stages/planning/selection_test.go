package planning

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// layout maps file names to contents. An empty content deletes the file.
type layout map[string]string

func (l layout) with(name, content string) layout {
	l[name] = content
	return l
}

func (l layout) envs(envs string) layout {
	return l.with("chant.workspace.json", `{"name":"estate","schema":1,"minReader":"0.108.0","x-bot":{"envs":[`+envs+`]}}`)
}

func (l layout) component(name, root, more string) layout {
	if !strings.Contains(more, "dependsOn") {
		more += `"dependsOn":[],`
	}
	return l.with(name+".component.json", `{"name":"`+name+`",`+more+`"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"`+root+`"}]}]}`)
}

func (l layout) roots(entries string) layout {
	return l.with("chant.config.json", `{"terraform":{"roots":{`+entries+`}}}`)
}

func (l layout) state(dir, key string) layout {
	return l.with(dir+"/backend.tf", "terraform {\nbackend \"s3\" {\nbucket = \"b\"\nkey = \""+key+"\"\n}\n}\nresource \"a\" \"b\" {}\noutput \"id\" { value = 1 }\n")
}

func (l layout) reads(dir, key string) layout {
	return l.with(dir+"/read.tf", "data \"terraform_remote_state\" \"s\" {\nbackend = \"s3\"\nconfig = {bucket = \"b\", key = "+key+"}\n}\noutput \"x\" { value = data.terraform_remote_state.s.outputs.id }\n")
}

func edits(dirs ...string) layout {
	l := layout{}
	for _, dir := range dirs {
		l[dir+"/new.tf"] = "# new"
	}
	return l
}

const (
	devAndProd = `{"name":"dev","gate":"dev","components":["a*"]},{"name":"prod","components":["b*"]}`
	aAfterB    = `"a":{"dir":"a"},"b":{"dir":"b","order":-1}`
	unlisted   = `{"name":"dev","gate":"dev"},{"name":"prod"}`
)

// Each case starts from roots a and b in environment dev. want is the waves, and says is a
// part of the warnings or of the error.
var selectionCases = map[string]struct {
	base, change    layout
	env, want, says string
}{
	"one entry of the config": {change: layout{}.roots(`"b":{"dir":"b"},` + "\n" + `"a":{"dir":"a","workspace":"w"}`), want: "[[a]]"},
	"a renamed root":          {change: layout{}.roots(`"x":{"dir":"a"},"b":{"dir":"b"}`).component("a", "x", ""), want: "[[a]]"},
	"a rename to a new state": {change: layout{}.roots(`"x":{"dir":"a"},"b":{"dir":"b"}`).component("a", "x", "").state("a", "x"), says: `root "a" is no longer declared`},
	"a deleted component":     {change: layout{"a.component.json": ""}, want: "[]", says: `root "a" has no component`},
	"a disabled component":    {base: layout{}.component("a", "a", `"enabled":false,`), change: edits("a"), want: "[]", says: "component a is disabled"},
	"a disabled dependent":    {base: layout{}.component("a", "a", `"enabled":false,"dependsOn":["b"],`), change: edits("b"), want: "[[b]]", says: "component a is disabled"},
	"disabled and untouched":  {base: layout{}.component("a", "a", `"enabled":false,`), change: edits("b"), want: "[[b]]"},
	"a field without effect":  {change: layout{}.component("a", "a", `"environments":[{"name":"x"}],`), want: "[[a]]", says: `"environments" has no effect`},

	"an order selects nothing": {base: layout{}.roots(aAfterB), change: edits("b"), want: "[[b]]"},
	"two orders":               {base: layout{}.roots(aAfterB), change: edits("a", "b"), want: "[[b] [a]]"},
	"an edit of an order":      {change: layout{}.roots(aAfterB), want: "[]"},
	"a read against the order": {base: layout{}.roots(aAfterB).reads("b", `"a"`), change: edits("a"), want: "[[a] [b]]", says: "b has order -1 but depends on a"},

	"a remote state reader":  {base: layout{}.reads("a", `"b"`), change: edits("b"), want: "[[b] [a]]"},
	"someone else's state":   {base: layout{}.reads("a", `"c"`), change: edits("b"), want: "[[b]]"},
	"an unknown location":    {base: layout{}.reads("a", "var.k"), change: edits("b"), want: "[[b]]", says: "in dependsOn of a"},
	"unknown with dependsOn": {base: layout{}.reads("a", "var.k").component("a", "a", `"dependsOn":["b"],`), change: edits("b"), want: "[[b] [a]]", says: "every output of b"},
	"a cycle":                {base: layout{}.reads("a", `"b"`).reads("b", `"a"`), change: edits("a"), want: "[[b] [a]]", says: "cycle"},

	"only the environment's":     {base: layout{}.envs(devAndProd), change: edits("a", "b"), want: "[[a]]"},
	"read from another":          {base: layout{}.envs(devAndProd).reads("b", `"a"`), change: edits("a"), want: "[[a]]", says: "apply b afterwards"},
	"reading from another":       {base: layout{}.envs(devAndProd).reads("b", `"a"`), change: edits("a"), env: "prod", want: "[[b]]"},
	"in no environment":          {base: layout{}.envs(`{"name":"dev","components":["a"]}`), change: edits("b"), want: "[]", says: "b belongs to no environment"},
	"added to the environment":   {base: layout{}.envs(`{"name":"dev","components":["a"]}`), change: layout{}.envs(`{"name":"dev","components":["a","b"]}`), want: "[[b]]"},
	"two without lists":          {base: layout{}.envs(unlisted), change: edits("a"), says: "would both apply"},
	"their first lists":          {base: layout{}.envs(unlisted), change: layout{}.envs(devAndProd), want: "[]"},
	"listed in both":             {base: layout{}.envs(strings.Replace(devAndProd, "b*", "*", 1)), change: edits("a"), want: "[[a]]"},
	"a copied backend":           {base: layout{}.envs(devAndProd), change: layout{}.state("a", "b"), says: "have the same state"},
	"renamed into dev":           {base: layout{}.envs(devAndProd), change: edits("b").with("b.component.json", "").component("a2", "b", ""), want: "[]", says: "belongs to environment prod until"},
	"renamed out of prod":        {base: layout{}.envs(devAndProd), change: layout{"b.component.json": ""}.component("a2", "b", ""), env: "prod", want: "[[a2]]", says: "approves the move"},
	"given another env":          {base: layout{}.envs(devAndProd), change: layout{}.roots(`"a":{"dir":"a"},"b":{"dir":"b","env":"dev"}`), want: "[]", says: "belongs to environment prod until"},
	"env taken from prod":        {base: layout{}.envs(devAndProd), change: layout{}.roots(`"a":{"dir":"a"},"b":{"dir":"b","env":"dev"}`), env: "prod", want: "[[b]]", says: "approves the move"},
	"placed by env alone":        {base: layout{}.envs(unlisted).roots(`"a":{"dir":"a","env":"dev"},"b":{"dir":"b","env":"prod"}`), change: edits("a", "b"), want: "[[a]]"},
	"renamed within prod":        {base: layout{}.envs(devAndProd), change: layout{"b.component.json": ""}.component("b2", "b", ""), env: "prod", want: "[[b2]]"},
	"backends swapped with prod": {base: layout{}.envs(devAndProd), change: layout{}.state("a", "b").state("b", "a"), want: "[[b]]", says: "a is not planned in environment dev"},
}

func TestSelection(t *testing.T) {
	t.Parallel()
	for name, tt := range selectionCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start := layout{}.envs(`{"name":"dev"}`).roots(`"a":{"dir":"a"},"b":{"dir":"b"}`).component("a", "a", "").component("b", "b", "").state("a", "a").state("b", "b")
			in := changeOf(t, gittest.Bare(t), start, tt.base, tt.change)
			if tt.env != "" {
				in.Env = in.Envs[1]
			}
			if err := in.resolve(t.Context()); err != nil {
				t.Fatal(err)
			}
			selection, warnings, err := in.selectComponents(t.Context())
			got, says := fmt.Sprint(selection.Waves), strings.Join(warnings, "\n")
			if err != nil {
				got, says = "", err.Error()
			}
			if got != tt.want || !strings.Contains(says, tt.says) || tt.says == "" && says != "" {
				t.Errorf("got %s %q, want %s %q", got, says, tt.want, tt.says)
			}
		})
	}
}

// Each pull request changes only component a, while its base branch moves on.
func TestAPullRequestSelectsWhatItChangesOnItsBase(t *testing.T) {
	t.Parallel()
	const both = `"a":{"dir":"a"},"b":{"dir":"b"}`
	declared, edited := layout{}.component("a", "a", `"enabled":true,`), layout{}.state("a", "edited")
	for name, tt := range map[string]struct{ head, meanwhile, merged layout }{
		"b is renamed":  {declared, layout{}.roots(`"a":{"dir":"a"},"x":{"dir":"b"}`).component("b", "x", ""), declared},
		"b is declared": {declared, layout{}.roots(`"a":{"dir":"a"},"b":{"dir":"b","workspace":"w"}`), declared},
		"c is added":    {declared, layout{}.roots(both+`,"c":{"dir":"c"}`).component("c", "c", "").state("c", "c"), declared},
		"a is moved":    {edited, layout{"a/backend.tf": ""}.roots(`"a":{"dir":"x"},"b":{"dir":"b"}`).state("x", "a"), layout{}.state("x", "edited")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start := layout{}.envs(`{"name":"dev"}`).roots(both).component("a", "a", "").component("b", "b", "").state("a", "a").state("b", "b")
			remote := gittest.Bare(t)
			fork, head := start.commit(t, remote, "pull"), tt.head.commit(t, remote, "pull")
			in := changeOf(t, remote, start, tt.meanwhile, tt.merged)
			in.Onto, in.Base, in.Head = in.Base, fork, head
			if err := errors.Join(in.Site.FetchBranch(t.Context(), "pull"), in.resolve(t.Context())); err != nil {
				t.Fatal(err)
			}
			selection, warnings, err := in.selectComponents(t.Context())
			if got := fmt.Sprint(selection.Waves); got != "[[a]]" || len(warnings) > 0 || err != nil {
				t.Errorf("got %s, %q, %v, want only a", got, warnings, err)
			}
		})
	}
}

// changeOf commits each layout, and returns the last commit as a change to the first environment.
func changeOf(t *testing.T, remote string, commits ...layout) PlanInput {
	t.Helper()
	in := PlanInput{RunDir: t.TempDir()}
	for _, l := range commits {
		in.Base, in.Head = in.Head, l.commit(t, remote, "main")
	}
	in.Site = stagetest.NewSite(t, remote)
	err := in.Site.FetchBranch(t.Context(), "main")
	if err == nil {
		in.Checkout, err = in.Site.Checkout(t.Context(), in.Head, filepath.Join(in.RunDir, "tree"))
	}
	if err != nil {
		t.Fatal(err)
	}
	in.Project, in.Envs = in.Checkout.Workspace.Projects[0], in.Checkout.Workspace.Declaration.Envs("")
	in.Env = in.Envs[0]
	return in
}

func TestEnvironmentOnAnotherBranch(t *testing.T) {
	t.Parallel()
	for key, conflict := range map[string]bool{"a": true, "prod-a": false} {
		start := layout{}.envs(`{"name":"dev","branch":"main"},{"name":"prod","branch":"release"}`).roots(`"a":{"dir":"a"}`).component("a", "a", "")
		remote := gittest.Bare(t)
		start.state("a", key).commit(t, remote, "release")
		in := changeOf(t, remote, start.state("a", "a"), edits("a"))
		if err := in.resolve(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, _, err := in.selectComponents(t.Context()); (err != nil) != conflict {
			t.Errorf("with the key %s on the other branch: %v", key, err)
		}
	}
}

func (l layout) commit(t *testing.T, remote, branch string) string {
	t.Helper()
	files := map[string][]byte{}
	for name, content := range l {
		files[name] = append([]byte(nil), content...)
	}
	return gittest.Write(t, remote, gittest.Commit{Branch: branch, Files: files})
}
