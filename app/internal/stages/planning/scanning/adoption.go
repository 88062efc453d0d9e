package scanning

import (
	"maps"
	"slices"
)

// UndeclaredWorkspaces returns the Terraform workspaces of a root's backend that no root of any environment uses.
func (s *Scan) UndeclaredWorkspaces(name string, workspaces []string) (undeclared []string, err error) {
	for _, workspace := range workspaces {
		if workspace == "default" { // every backend lists it
			continue
		}
		req := *s.Requests[name]
		req.Root.Workspace = workspace
		there, err := s.Tree.Scan(req)
		if err != nil {
			return nil, err
		}
		has := func(other string) bool {
			return s.Project.Roots[other].Workspace == workspace && s.Roots[other].State.MayBe(there.State)
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(s.Roots)), has) {
			undeclared = append(undeclared, workspace)
		}
	}
	return undeclared, nil
}
