package planning

import (
	"cmp"

	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/snippet"
)

// AddVarying adds to a root's plan the patterns of values that differ in every plan, and the setting that lists them.
func (s *Session) AddVarying(name string, m *PlannedMember, patterns ...string) {
	root, isRoot := s.in.Project.Roots[name]
	known := cmp.Or(m.Planned.Details.Varying, &terraform.Varying{})
	patterns = lists.Union(known.Patterns, patterns)
	if !isRoot || len(patterns) == 0 {
		return
	}
	file := deployable.ConfigFile(s.in.Project)
	setting := snippet.Set("volatile", snippet.Texts(lists.Union(root.Volatile, patterns)...))
	block := snippet.In(file, snippet.Root(name, root.Dir, setting))
	if root.Origin.Rule != "" { // an entry in roots would inherit nothing from the rule
		block = snippet.In(root.Origin.Rule+" in "+file, setting)
	}
	m.Planned.Details.Varying = &terraform.Varying{Patterns: patterns, Block: block.JSON(), Where: block.File}
}
