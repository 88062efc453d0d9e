package review

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// StandInsOf returns the stand-ins among the outputs that a root gets from other roots.
func StandInsOf(t engine.Target) (all standin.Set) {
	if t.Inflow == nil {
		return nil
	}
	for _, r := range t.Inflow.Outputs {
		for _, v := range r.StandIns {
			if !slices.ContainsFunc(all, v.Equal) {
				all = append(all, v)
			}
		}
	}
	return all
}

// StandInsAsUnknown returns what turns the stand-ins in the text of a plan into Terraform's words for an unknown value.
func StandInsAsUnknown(t engine.Target) *strings.Replacer {
	var pairs []string
	for _, text := range StandInsOf(t).Texts() {
		pairs = append(pairs, `"`+text+`"`, standin.Unknown, text, standin.Unknown)
	}
	return strings.NewReplacer(pairs...)
}

const unfollowed = "configuration that chant cannot follow"

// CheckStandInsEnter fails unless the target's Inflow says where each stand-in enters the root. Call it before init,
// which already gives a Terragrunt unit its dependencies' outputs.
func CheckStandInsEnter(t engine.Target) error {
	received := cmp.Or(t.Inflow, &engine.Inflow{}).Outputs
	if slices.ContainsFunc(received, func(r engine.Received) bool { return len(r.StandIns) > 0 && entersAnywhere(r) }) {
		return noPreview(unfollowed)
	}
	for _, o := range t.Overlays {
		for block := range o.Blocks {
			for name, output := range o.Outputs {
				if len(output.StandIns) > 0 && !carries(received, output.StandIns)(origins.Input{State: block, Output: name}) {
					return noPreview(unfollowed)
				}
			}
		}
	}
	for _, outputs := range t.Upstream {
		for _, output := range outputs {
			if len(output.StandIns) > 0 && !StandInsOf(t).In(output.Value) {
				return noPreview(unfollowed)
			}
		}
	}
	return nil
}

// CheckStandIns fails if a root must not be planned with its stand-ins, because one could leave the plan or make it
// huge. config returns nil if the root's references cannot be followed.
func CheckStandIns(t engine.Target, config func() *origins.Config) error {
	all := StandInsOf(t)
	if len(all) == 0 {
		return nil
	}
	if config() == nil {
		return noPreview(unfollowed)
	}
	if place := config().Derived(carries(t.Inflow.Outputs, all)).Unseen(); place != "" {
		return noPreview(place)
	}
	if config().Derived(carries(t.Inflow.Outputs, all.Numbers())).Counts() {
		return noPreview("a count")
	}
	return nil
}

func noPreview(place string) error {
	return engine.Tell(&engine.StandInError{Reaches: place})
}

// carries returns a function that reports whether an input of the root has one of some stand-ins.
func carries(outputs []engine.Received, standIns standin.Set) func(origins.Input) bool {
	return func(in origins.Input) bool {
		return slices.ContainsFunc(outputs, func(r engine.Received) bool {
			byState := in.State != "" && in.State == r.State && (in.Output == "" || in.Output == r.Output)
			byVariable := in.State == "" && entersAt(r, in.Variable)
			return (byState || byVariable) && slices.ContainsFunc(r.StandIns, standIns.In)
		})
	}
}
