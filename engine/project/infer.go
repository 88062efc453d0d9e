package project

import "slices"

// AllOutputs is the Output of an inferred read that uses every output.
const AllOutputs = "*"

// Infer records that reader depends on upstream and makes the given reads of it, by
// replacing reader in components with a copy. If that would form a cycle, it changes
// nothing and returns false.
func Infer(components map[string]*Component, reader, upstream string, reads []Read) bool {
	seen := map[string]bool{}
	for queue := []string{upstream}; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if name == reader {
			return false
		}
		if c := components[name]; c != nil && !seen[name] {
			seen[name], queue = true, append(queue, c.Dependencies()...)
		}
	}
	c := *components[reader]
	c.DependsOn = append(slices.Clip(c.DependsOn), upstream)
	for _, r := range reads {
		if !slices.ContainsFunc(c.Reads(), func(o Read) bool {
			return o.Step == r.Step && o.Component == r.Component && o.Output == r.Output && (r.Path == nil || slices.Equal(o.Path, r.Path))
		}) {
			c.refs = append(slices.Clip(c.refs), r)
		}
	}
	components[reader] = &c
	return true
}
