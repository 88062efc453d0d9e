package project

import "slices"

// Abandons reports whether the resources of a removed root are to stay in place.
func (p Project) Abandons(root string) bool {
	return p.Config != nil && p.Config.Terraform != nil && slices.Contains(p.Config.Terraform.Abandon, root)
}

// Removal returns a component that destroys a root. All gates of the root's old component, which may
// be nil, come first.
func Removal(name string, root Root, old *Component) (*Component, error) {
	root.DependsOn, root.Vars = nil, nil
	node := plainComponent(root)
	node.Get("name").Text = "removal" // the root's name may be invalid for a component
	c, err := ParseComponent(node)
	if err != nil {
		return nil, err
	}
	c.Name, c.Plain = name, true
	if old != nil {
		gates := slices.DeleteFunc(slices.Clone(old.Steps()), func(s Step) bool { return s.Gate == nil })
		c.Deploy[0].Steps = append(gates, c.Deploy[0].Steps...)
	}
	return c, nil
}
