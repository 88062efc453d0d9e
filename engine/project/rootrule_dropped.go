package project

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// droppedRoot is a root that a root rule matched and another root replaced, so that nothing deploys its state.
type droppedRoot struct{ name, by string }

func (root Root) sameStateSettings(other Root) bool {
	return root.Workspace == other.Workspace && slices.Equal(root.BackendFiles, other.BackendFiles) &&
		maps.Equal(root.BackendConfig, other.BackendConfig) && maps.Equal(root.EnvVars, other.EnvVars)
}

// passOver records that a root from a root rule is not declared, because the roots in others take its place in its
// directory.
func (x *expander) passOver(root Root, others []Root) {
	x.Expansion.passedOver[root.Name] = true
	if !slices.ContainsFunc(others, func(other Root) bool { return x.overrides(other, root) }) {
		x.dropped = append(x.dropped, droppedRoot{root.Name, others[0].Field()})
	}
}

// overrides reports whether a root is evidently meant to replace another, so that no warning is needed.
func (x *expander) overrides(root, replaced Root) bool {
	switch {
	case root.sameStateSettings(replaced):
		return true
	case root.Env != "" && replaced.Env != "" && root.Env != replaced.Env:
		return false
	}
	return root.Origin.Rule == "" || root.Name == replaced.Name || x.literalsOf(root) > x.literalsOf(replaced)
}

// literalsOf counts the fixed segments in the pattern of a root's root rule. A more specific pattern has more.
func (x *expander) literalsOf(root Root) (n int) {
	i := slices.IndexFunc(x.Rules, func(r RootRule) bool { return r.field == root.Origin.Rule })
	for _, s := range x.Rules[i].match {
		if s.literal != "" {
			n++
		}
	}
	return n
}

// warning returns what is wrong with the root rule that was just expanded, or "".
func (x *expander) warning() string {
	switch {
	case len(x.dropped) > 0:
		var names, winners []string
		for _, d := range x.dropped {
			names = append(names, d.name)
			winners = append(winners, d.by)
		}
		slices.Sort(winners)
		return fmt.Sprintf(`drops %s in favor of %s, whose state settings differ; to deploy both, give this rule an "each" and other names, or else list those paths in its "exclude"`,
			firstOf(names, 50), firstOf(slices.Compact(winners), 3))
	case x.own > 0:
		return ""
	case x.shadowed > 0:
		return "declares no root; an earlier rule declares each of its matches; move it before that one, or delete it"
	}
	return "declares no root; correct its pattern or its lists, or delete it"
}

func firstOf(names []string, most int) string {
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
