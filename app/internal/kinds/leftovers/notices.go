package leftovers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
)

// Describe says what becomes of resources that a step has stopped declaring and does not delete.
func Describe(ctx context.Context, t engine.Target, staying []kinds.Resource) (notices []string) {
	groups := byClaimant(ctx, t, staying)
	for _, other := range slices.Sorted(maps.Keys(groups)) {
		names := strings.Join(groups[other], ", ")
		switch prunes, _ := kinds.Prunes(t.Input); {
		case other != "":
			notices = append(notices, fmt.Sprintf("step %s does not delete what step %s declares: %s", t.Member, other, names))
		case prunes:
			notices = append(notices, fmt.Sprintf("step %s does not delete these, so any that still exist are left behind: %s", t.Member, names))
		default:
			notices = append(notices, fmt.Sprintf(`step %s does not have "delete": "owned-only", so these are left behind: %s`, t.Member, names))
		}
	}
	return notices
}

func describePending(ctx context.Context, t engine.Target, pending []kinds.Resource) []string {
	names := byClaimant(ctx, t, pending)[""]
	if len(names) == 0 {
		return nil
	}
	result := "they are left behind"
	if prunes, _ := kinds.Prunes(t.Input); prunes {
		result = "deleting them needs another approval"
	}
	return []string{fmt.Sprintf("step %s loses resources of a merge that has not applied; if that applies first, %s: %s", t.Member, result, strings.Join(names, ", "))}
}

// byClaimant groups addresses by the other step that declares them, or under "".
func byClaimant(ctx context.Context, t engine.Target, resources []kinds.Resource) map[string][]string {
	if len(resources) == 0 {
		return nil
	}
	claims, _ := kinds.Claims(ctx, t) // nothing is deleted, so an unreadable step only makes the notice less exact
	groups := map[string][]string{}
	for _, r := range resources {
		groups[claims[r.ID]] = append(groups[claims[r.ID]], r.Address)
	}
	return groups
}
