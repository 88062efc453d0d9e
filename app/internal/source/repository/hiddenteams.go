package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/impact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// HiddenTeams returns an obstacle for each team of some rules whose members the forge refuses to show.
func HiddenTeams(ctx context.Context, forge forges.Forge, instance engine.Instance, rules []project.CentralRule) (all []impact.Obstacle, _ error) {
	const anyone = "chant" // the forge refuses before it looks for the account
	for _, rule := range rules {
		for _, entry := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(rule.ApprovalFrom, rule.WaivedBy)))) {
			org, team, isTeam := instance.Team(entry)
			if !isTeam {
				continue
			}
			_, err := forge.TeamMember(ctx, org, team, anyone)
			if refusal, denied := errors.AsType[*forges.Forbidden](err); denied {
				all = append(all, impact.Obstacle{
					Code:    "team",
					Message: fmt.Sprintf("chant cannot see the members of the team %s/%s, which the rule %s names", org, team, rule.Name),
					Fix:     "give chant's account " + refusal.Permission,
				})
			} else if err != nil {
				return all, err
			}
		}
	}
	return all, nil
}
