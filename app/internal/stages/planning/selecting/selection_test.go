package selecting

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

const (
	devAndProd = `{"name":"dev","gate":"dev","components":["a*"]},{"name":"prod","components":["b*"]}`
	aAfterB    = `"a":{"dir":"a"},"b":{"dir":"b","order":-1}`
	unlisted   = `{"name":"dev","gate":"dev"},{"name":"prod"}`
)

// Each case starts from roots a and b in environment dev. want is the waves, and says is a
// part of the warnings or of the error.
var selectionCases = map[string]struct {
	base, change    stagetest.Layout
	env, want, says string
}{
	"one entry of the config": {change: stagetest.Layout{}.Roots(`"b":{"dir":"b"},` + "\n" + `"a":{"dir":"a","workspace":"w"}`), want: "[[a]]"},
	"a renamed root":          {change: stagetest.Layout{}.Roots(`"x":{"dir":"a"},"b":{"dir":"b"}`).Component("a", "x", ""), want: "[[a]]"},
	"a rename to a new state": {change: stagetest.Layout{}.Roots(`"x":{"dir":"a"},"b":{"dir":"b"}`).Component("a", "x", "").State("a", "x"), says: `root "a" is no longer declared`},
	"a deleted component":     {change: stagetest.Layout{"a.component.json": ""}, want: "[]", says: `root "a" has no component`},
	"a disabled component":    {base: stagetest.Layout{}.Component("a", "a", `"enabled":false,`), change: stagetest.Edits("a"), want: "[]", says: "component a is disabled"},
	"a disabled dependent":    {base: stagetest.Layout{}.Component("a", "a", `"enabled":false,"dependsOn":["b"],`), change: stagetest.Edits("b"), want: "[[b]]", says: "component a is disabled"},
	"disabled and untouched":  {base: stagetest.Layout{}.Component("a", "a", `"enabled":false,`), change: stagetest.Edits("b"), want: "[[b]]"},
	"a field without effect":  {change: stagetest.Layout{}.Component("a", "a", `"environments":[{"name":"x"}],`), want: "[[a]]", says: `"environments" has no effect`},

	"an order selects nothing": {base: stagetest.Layout{}.Roots(aAfterB), change: stagetest.Edits("b"), want: "[[b]]"},
	"two orders":               {base: stagetest.Layout{}.Roots(aAfterB), change: stagetest.Edits("a", "b"), want: "[[b] [a]]"},
	"an edit of an order":      {change: stagetest.Layout{}.Roots(aAfterB), want: "[]"},
	"a read against the order": {base: stagetest.Layout{}.Roots(aAfterB).Reads("b", `"a"`), change: stagetest.Edits("a"), want: "[[a] [b]]", says: "b has order -1 but depends on a"},

	"a remote state reader":  {base: stagetest.Layout{}.Reads("a", `"b"`), change: stagetest.Edits("b"), want: "[[b] [a]]"},
	"someone else's state":   {base: stagetest.Layout{}.Reads("a", `"c"`), change: stagetest.Edits("b"), want: "[[b]]"},
	"an unknown location":    {base: stagetest.Layout{}.Reads("a", "var.k"), change: stagetest.Edits("b"), want: "[[b]]", says: "in dependsOn of a"},
	"unknown with dependsOn": {base: stagetest.Layout{}.Reads("a", "var.k").Component("a", "a", `"dependsOn":["b"],`), change: stagetest.Edits("b"), want: "[[b] [a]]", says: "every output of b"},
	"a cycle":                {base: stagetest.Layout{}.Reads("a", `"b"`).Reads("b", `"a"`), change: stagetest.Edits("a"), want: "[[b] [a]]", says: "cycle"},

	"only the environment's":     {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Edits("a", "b"), want: "[[a]]"},
	"read from another":          {base: stagetest.Layout{}.Envs(devAndProd).Reads("b", `"a"`), change: stagetest.Edits("a"), want: "[[a]]", says: "apply b afterwards"},
	"reading from another":       {base: stagetest.Layout{}.Envs(devAndProd).Reads("b", `"a"`), change: stagetest.Edits("a"), env: "prod", want: "[[b]]"},
	"in no environment":          {base: stagetest.Layout{}.Envs(`{"name":"dev","components":["a"]}`), change: stagetest.Edits("b"), want: "[]", says: "b belongs to no environment"},
	"added to the environment":   {base: stagetest.Layout{}.Envs(`{"name":"dev","components":["a"]}`), change: stagetest.Layout{}.Envs(`{"name":"dev","components":["a","b"]}`), want: "[[b]]"},
	"two without lists":          {base: stagetest.Layout{}.Envs(unlisted), change: stagetest.Edits("a"), says: "would both apply"},
	"their first lists":          {base: stagetest.Layout{}.Envs(unlisted), change: stagetest.Layout{}.Envs(devAndProd), want: "[]"},
	"listed in both":             {base: stagetest.Layout{}.Envs(strings.Replace(devAndProd, "b*", "*", 1)), change: stagetest.Edits("a"), want: "[[a]]"},
	"a copied backend":           {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{}.State("a", "b"), says: "have the same state"},
	"renamed into dev":           {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Edits("b").With("b.component.json", "").Component("a2", "b", ""), want: "[]", says: "belongs to environment prod until"},
	"renamed out of prod":        {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{"b.component.json": ""}.Component("a2", "b", ""), env: "prod", want: "[[a2]]", says: "approves the move"},
	"given another env":          {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{}.Roots(`"a":{"dir":"a"},"b":{"dir":"b","env":"dev"}`), want: "[]", says: "belongs to environment prod until"},
	"env taken from prod":        {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{}.Roots(`"a":{"dir":"a"},"b":{"dir":"b","env":"dev"}`), env: "prod", want: "[[b]]", says: "approves the move"},
	"placed by env alone":        {base: stagetest.Layout{}.Envs(unlisted).Roots(`"a":{"dir":"a","env":"dev"},"b":{"dir":"b","env":"prod"}`), change: stagetest.Edits("a", "b"), want: "[[a]]"},
	"renamed within prod":        {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{"b.component.json": ""}.Component("b2", "b", ""), env: "prod", want: "[[b2]]"},
	"backends swapped with prod": {base: stagetest.Layout{}.Envs(devAndProd), change: stagetest.Layout{}.State("a", "b").State("b", "a"), want: "[[b]]", says: "a is not planned in environment dev"},
}

func TestSelection(t *testing.T) {
	t.Parallel()
	for name, tt := range selectionCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start := stagetest.Layout{}.Envs(`{"name":"dev"}`).Roots(`"a":{"dir":"a"},"b":{"dir":"b"}`).Component("a", "a", "").Component("b", "b", "").State("a", "a").State("b", "b")
			in := changeOf(t, gittest.Bare(t), start, tt.base, tt.change)
			if tt.env != "" {
				in.Env = in.Envs[1]
			}
			selection, warnings, err := in.selector(t).Select(t.Context())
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
	declared, edited := stagetest.Layout{}.Component("a", "a", `"enabled":true,`), stagetest.Layout{}.State("a", "edited")
	for name, tt := range map[string]struct{ head, meanwhile, merged stagetest.Layout }{
		"b is renamed":  {declared, stagetest.Layout{}.Roots(`"a":{"dir":"a"},"x":{"dir":"b"}`).Component("b", "x", ""), declared},
		"b is declared": {declared, stagetest.Layout{}.Roots(`"a":{"dir":"a"},"b":{"dir":"b","workspace":"w"}`), declared},
		"c is added":    {declared, stagetest.Layout{}.Roots(both+`,"c":{"dir":"c"}`).Component("c", "c", "").State("c", "c"), declared},
		"a is moved":    {edited, stagetest.Layout{"a/backend.tf": ""}.Roots(`"a":{"dir":"x"},"b":{"dir":"b"}`).State("x", "a"), stagetest.Layout{}.State("x", "edited")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start := stagetest.Layout{}.Envs(`{"name":"dev"}`).Roots(both).Component("a", "a", "").Component("b", "b", "").State("a", "a").State("b", "b")
			remote := gittest.Bare(t)
			fork, head := start.Commit(t, remote, "pull"), tt.head.Commit(t, remote, "pull")
			in := changeOf(t, remote, start, tt.meanwhile, tt.merged)
			in.Onto, in.Base, in.Head = in.Base, fork, head
			if err := in.Client.FetchBranch(t.Context(), "pull"); err != nil {
				t.Fatal(err)
			}
			selection, warnings, err := in.selector(t).Select(t.Context())
			if got := fmt.Sprint(selection.Waves); got != "[[a]]" || len(warnings) > 0 || err != nil {
				t.Errorf("got %s, %q, %v, want only a", got, warnings, err)
			}
		})
	}
}

// changeOf commits each layout, and returns the last commit as a change to the first environment.
func changeOf(t *testing.T, remote string, commits ...stagetest.Layout) change {
	t.Helper()
	in := change{Input: scoping.Input{RunDir: t.TempDir()}}
	for _, l := range commits {
		in.Base, in.Head = in.Head, l.Commit(t, remote, "main")
	}
	in.Client = stagetest.NewClient(t, remote)
	err := in.Client.FetchBranch(t.Context(), "main")
	if err == nil {
		in.Checkout, err = in.Client.Checkout(t.Context(), in.Head, filepath.Join(in.RunDir, "tree"))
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
		start := stagetest.Layout{}.Envs(`{"name":"dev","branch":"main"},{"name":"prod","branch":"release"}`).Roots(`"a":{"dir":"a"}`).Component("a", "a", "")
		remote := gittest.Bare(t)
		start.State("a", key).Commit(t, remote, "release")
		in := changeOf(t, remote, start.State("a", "a"), stagetest.Edits("a"))
		if _, _, err := in.selector(t).Select(t.Context()); (err != nil) != conflict {
			t.Errorf("with the key %s on the other branch: %v", key, err)
		}
	}
}

// change is a project, and the commit whose differences from Base select its components.
type change struct {
	scoping.Input
	Head string
}

func (in change) selector(t *testing.T) Selector {
	t.Helper()
	scope, err := scoping.New(t.Context(), in.Input)
	if err != nil {
		t.Fatal(err)
	}
	return Selector{Scope: scope, Left: &removals.Left{}, Findings: NewFindings(), Base: in.Base, Head: in.Head, Tried: in.Tried}
}
