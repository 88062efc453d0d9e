package kinds

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// UnreadableNotice is the notice about an earlier version that cannot be compared.
func UnreadableNotice(member, commit, why string) string {
	return fmt.Sprintf("step %s cannot be compared with %s, so anything that has left its files may be left behind: %s", member, project.Short(commit), why)
}

// NoDelete is the usual reason why a step leaves something behind.
const NoDelete = `does not have "delete": "owned-only"`

const notAll = "does not delete everything that has left its files"

// DescribeLeftovers names resources that a step has stopped declaring and does not delete. why follows the step's name.
func DescribeLeftovers(ctx context.Context, t engine.Target, why string, staying []Resource) (notices []string) {
	groups := byClaimant(ctx, t, staying)
	for _, other := range slices.Sorted(maps.Keys(groups)) {
		sentence := fmt.Sprintf("step %s %s, so these are left behind", t.Member, why)
		if why == notAll {
			sentence += " if they still exist"
		}
		if other != "" {
			sentence = fmt.Sprintf("step %s does not delete what step %s declares", t.Member, other)
		}
		notices = append(notices, listed(sentence, groups[other])...)
	}
	return notices
}

func whyStaying(t engine.Target) string {
	if prunes, _ := Prunes(t.Input); prunes {
		return notAll
	}
	return NoDelete
}

// listed returns sentence followed by the names. It splits a long list over several notices, because a note cuts long
// ones.
func listed(sentence string, names []string) (notices []string) {
	const longest = 480
	for _, name := range names {
		if last := len(notices) - 1; last >= 0 && len(notices[last])+len(name) < longest {
			notices[last] += ", " + name
		} else {
			notices = append(notices, sentence+": "+name)
		}
	}
	return notices
}

// SomeNames lists the first of some names, and counts the rest.
func SomeNames(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

func (s StepToPlan) describePending(ctx context.Context, pending []Resource) []string {
	t := s.Target
	result := "any that exist are left behind"
	if prunes, _ := Prunes(t.Input); prunes && !s.Merged {
		result = "deleting them needs another approval if it applies first, and otherwise " + result
	}
	sentence := fmt.Sprintf("step %s loses resources of a merge that has not applied; %s", t.Member, result)
	return listed(sentence, byClaimant(ctx, t, pending)[""])
}

// byClaimant groups addresses by the other step that declares them, or under "".
func byClaimant(ctx context.Context, t engine.Target, resources []Resource) map[string][]string {
	resources = slices.DeleteFunc(slices.Clone(resources), func(r Resource) bool { return r.Inline })
	if len(resources) == 0 {
		return nil
	}
	claims, _ := Claims(ctx, t) // nothing is deleted, so an unreadable step only makes the notice less exact
	groups := map[string][]string{}
	for _, r := range resources {
		other := r.Claimant(claims)
		groups[other] = append(groups[other], r.Address)
	}
	return groups
}
