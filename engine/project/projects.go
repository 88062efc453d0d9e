package project

// Projects returns the workspace's projects, the top directory first. They are the entries of "members" with the kind
// chant. The top directory is a project too if there is no other, if it is declared as ".", or if it has a config or
// components, which rootHolds reports. Its Name is always empty, because its files are at the top of the ledger.
func (d *Declaration) Projects(rootHolds func() (bool, error)) ([]WorkspaceProject, error) {
	root := WorkspaceProject{Dir: ".", Kind: "chant"}
	declared := false
	var projects []WorkspaceProject
	for _, m := range d.ListedProjects {
		switch {
		case m.Kind != "chant":
		case m.Dir == ".":
			declared, root.Line = true, m.Line
		default:
			projects = append(projects, m)
		}
	}
	if !declared && len(projects) > 0 {
		holds, err := rootHolds()
		if err != nil || !holds {
			return projects, err
		}
	}
	return append([]WorkspaceProject{root}, projects...), nil
}
