package project

import (
	"slices"
	"testing"
)

func TestTheProjectsOfAWorkspace(t *testing.T) {
	t.Parallel()
	root := WorkspaceProject{Name: "estate", Dir: ".", Kind: "chant"}
	net := WorkspaceProject{Name: "net", Dir: "net", Kind: "chant"}
	docs := WorkspaceProject{Name: "docs", Dir: "docs", Kind: "other"}
	for name, c := range map[string]struct {
		projects []WorkspaceProject
		holds    bool
		want     []string
	}{
		"no member is the root alone":                 {nil, false, []string{""}},
		"no member of ours is the root alone":         {[]WorkspaceProject{docs}, false, []string{""}},
		"the declared root has no name":               {[]WorkspaceProject{root}, false, []string{""}},
		"the declared root counts, whatever it holds": {[]WorkspaceProject{net, root}, false, []string{"", "net"}},
		"a root beside members that holds nothing":    {[]WorkspaceProject{docs, net}, false, []string{"net"}},
		"a root beside members that holds something":  {[]WorkspaceProject{net, docs}, true, []string{"", "net"}},
	} {
		d := &Declaration{ListedProjects: c.projects}
		projects, err := d.Projects(func() (bool, error) { return c.holds, nil })
		var names []string
		for _, p := range projects {
			names = append(names, p.Name)
		}
		if err != nil || !slices.Equal(names, c.want) {
			t.Errorf("%s: %q, %v; want %q", name, names, err, c.want)
		}
	}
}
