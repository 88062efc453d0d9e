package repository

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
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

// PlanTrigger returns a pull request's trigger and, unless it is always planned, its status text.
// Only the base branch's declaration decides.
func PlanTrigger(change engine.Change, base *project.Declaration) (Trigger, string) {
	policy := project.PlanPolicy{Forks: "never"}
	if base.Bot != nil {
		policy = base.Bot.Plan
	}
	switch {
	case change.Fork && policy.Forks != "on-command":
		return PlanNever, "not planned: planning is disabled for forks"
	case change.Fork:
		return PlanOnRequest, "waits: a fork is planned on `chant plan <full head sha>`"
	case change.Draft && !policy.Drafts:
		return PlanOnRequest, "waits: a draft is planned when it is ready, or on `chant plan`"
	case trustedBot(change, base):
		return PlanAlways, ""
	case change.Author.Bot:
		return PlanOnRequest, "waits: a bot's pull request is planned on `chant plan`"
	case change.FirstTimer:
		return PlanOnRequest, "waits: a first-time author's pull request is planned on `chant plan`"
	}
	return PlanAlways, ""
}

// trustedBot ignores Author.Bot, because Forgejo's bots are ordinary accounts.
func trustedBot(change engine.Change, base *project.Declaration) bool {
	return base.Bot != nil && slices.Contains(base.Bot.Plan.TrustedBots, strings.ToLower(change.Author.Login))
}

// ReadPlanTrigger is PlanTrigger, but asks the forge whether the author is new where that matters.
func ReadPlanTrigger(ctx context.Context, site *Site, change engine.Change, base *project.Declaration) (how Trigger, why string, err error) {
	how, why = PlanTrigger(change, base)
	if (how == PlanAlways || change.FirstTimer && !change.Fork) && site.Forge != nil && !trustedBot(change, base) {
		if change.FirstTimer, err = site.Forge.FirstTimer(ctx, change); err != nil {
			return PlanNever, "", fmt.Errorf("reading whether the author of #%d is new here: %w", change.Number, err)
		}
		how, why = PlanTrigger(change, base)
	}
	return how, why, nil
}
