package review

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// judgePlanTime names the values that come from the time of the plan, without a second plan. One that shows that time
// differs in every plan. Any other, such as a date or a hash, gets a warning.
func (r Reader) judgePlanTime(shown digest.Value, p *engine.Planned) {
	modules := r.Modules()
	mentioned := modules.MentionsPlanTime()
	timed := plans.WithoutVolatile(plans.TimedLeaves(shown, r.Timestamp, mentioned), r.Target.Root.Volatile)
	if len(timed) > 0 {
		p.Details.Varying = &plans.Varying{Patterns: plans.PatternsOf(timed)}
	}
	if !mentioned {
		return
	}
	if unsure := r.unsureOf(modules.PlanTimeUses(), writesOf(shown), timed); len(unsure) > 0 {
		p.Warnings = append(p.Warnings, "plantimestamp() may reach "+firstOf(unsure)+
			". If a value is different when chant plans again, no earlier approval covers it. If that happens every time, list it in the root's volatile setting.")
	}
}

// unsureOf returns the uses that get a new value, unless a part of it is known to vary or is volatile.
func (r Reader) unsureOf(uses []rootconfig.Use, writes []write, timed []plans.Leaf) (places []string) {
	for _, u := range uses {
		at := place(u.Address, u.Argument)
		named := slices.ContainsFunc(timed, func(l plans.Leaf) bool {
			return strings.HasPrefix(states.WithoutKeys(l.Address)+"."+l.Path+".", at+".")
		})
		set := slices.ContainsFunc(writes, func(c write) bool {
			if c.address != u.Address || !c.sets(u.Argument) {
				return false
			}
			hasVolatilePart := len(r.Target.Root.Volatile) > 0 && tfjson.AnyTrue(c.side("after_unknown", u.Argument))
			return !hasVolatilePart
		})
		if set && !named {
			places = append(places, at)
		}
	}
	return places
}
