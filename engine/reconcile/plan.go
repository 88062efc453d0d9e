package reconcile

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Trigger is when the code of a pull request may be planned.
type Trigger int

// The triggers.
const (
	PlanAlways Trigger = iota
	PlanOnRequest
	PlanNever
)

// Trigger returns the pull request's trigger and, unless it is always planned, its status text.
// Only the base branch's declaration decides.
func (p Pull) Trigger(base *project.Declaration) (Trigger, string) {
	policy := project.PlanPolicy{Forks: "never"}
	if base.Bot != nil {
		policy = base.Bot.Plan
	}
	switch {
	case p.Fork && policy.Forks != "on-command":
		return PlanNever, "not planned: planning is disabled for forks"
	case p.Fork:
		return PlanOnRequest, "waits: a fork is planned on `chant plan <full head sha>`"
	case p.Draft && !policy.Drafts:
		return PlanOnRequest, "waits: a draft is planned when it is ready, or on `chant plan`"
	case slices.Contains(policy.TrustedBots, strings.ToLower(p.Author)): // Forgejo's bots are ordinary accounts
	case p.Bot:
		return PlanOnRequest, "waits: a bot's pull request is planned on `chant plan`"
	case p.FirstTimer:
		return PlanOnRequest, "waits: a first-time author's pull request is planned on `chant plan`"
	}
	return PlanAlways, ""
}

// AdmitPlan decides a request to plan. head is the commit that it names, if any.
func (p Pull) AdmitPlan(base *project.Declaration, head string) Refusal {
	switch trigger, _ := p.Trigger(base); {
	case p.Number == 0:
		return NothingWaits
	case p.Merged || p.Closed:
		return NotOpen
	case trigger == PlanNever:
		return ForksNever
	case p.Fork && head != p.Head:
		return ForkNeedsHead
	case head != "" && head != p.Head:
		return OtherHead
	}
	return ""
}
