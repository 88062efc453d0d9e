package planning

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// destroyer is a member that destroys something, or may once it can be planned.
type destroyer struct {
	name, component, group string
	step                   int
	upstream               []string // the components that it depends on, directly or not
	destroys               []changeset.Entry
	unplanned              bool
}

// destroyWarnings names the roots that destroy something before a dependent root does.
func (p *planner) destroyWarnings(members []*member) []string {
	var all []destroyer
	for _, m := range members {
		d := destroyer{name: m.name, component: m.Component.Name, group: m.planned.Group, step: m.planned.Step}
		d.unplanned = len(m.planned.Unknown) > 0 && !m.planned.Previewed
		for _, e := range m.part.Entries {
			if e.Destroys() {
				d.destroys = append(d.destroys, e)
			}
		}
		mayDestroy := d.unplanned || len(d.destroys) > 0
		if mayDestroy && m.planned.RemovedAt == "" { // removed roots are already destroyed in reverse order
			d.upstream = p.Scope.WithDependencies([]string{d.component})[1:]
			all = append(all, d)
		}
	}
	return destroysOutOfOrder(all)
}

func destroysOutOfOrder(all []destroyer) []string {
	var warnings []string
	for _, first := range all {
		if len(first.destroys) == 0 {
			continue
		}
		// Warn about dependents that have no plan yet only after a delete. After a replacement, they usually just take
		// the new ID.
		deletes := slices.ContainsFunc(first.destroys, func(e changeset.Entry) bool { return e.Action == changeset.Delete })
		var later []string
		for _, d := range all {
			switch {
			case !d.follows(first):
			case len(d.destroys) > 0:
				later = append(later, fmt.Sprintf("%s destroys %s", d.name, d.addresses()))
			case deletes:
				later = append(later, d.name+" is planned, which may destroy something too")
			}
		}
		if len(later) > 0 {
			warnings = append(warnings, fmt.Sprintf("root %s destroys %s before its dependent %s. %s",
				first.name, first.addresses(), andMore(later[0], len(later)-1, "dependent"), report.DestroyOrderAdvice))
		}
	}
	return warnings
}

// follows reports whether d applies after first has ended. Within a group, Terraform orders the destroys itself.
func (d destroyer) follows(first destroyer) bool {
	if d.group != "" && d.group == first.group {
		return false
	}
	laterStep := d.component == first.component && d.step > first.step
	return laterStep || slices.Contains(d.upstream, first.component)
}

func (d destroyer) addresses() string {
	return andMore(d.destroys[0].Address, len(d.destroys)-1, "resource")
}

func andMore(first string, more int, noun string) string {
	switch more {
	case 0:
		return first
	case 1:
		return fmt.Sprintf("%s (and 1 more %s)", first, noun)
	}
	return fmt.Sprintf("%s (and %d more %ss)", first, more, noun)
}
