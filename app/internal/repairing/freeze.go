package repairing

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/rootstate"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

const maxReason = 200

// Freeze stores a freeze or unfreeze in each project that it concerns. It returns sentences that say
// what is frozen now, with the names and texts of users passed through quote.
func (e Env) Freeze(ctx context.Context, act record.FreezeAct, quote func(string) string) (lines []string, err error) {
	act.Reason = redact.Text(strings.Join(strings.Fields(act.Reason), " "))
	switch {
	case act.Reason == "" && !act.Ends:
		return nil, failure.Refusef("a freeze needs a reason; add --reason")
	case utf8.RuneCountInString(act.Reason) > maxReason || strings.ContainsFunc(act.Reason, unicode.IsControl):
		return nil, failure.Refusef("the reason must be plain text of at most %d characters", maxReason)
	}
	roots := slices.Compact(slices.Sorted(slices.Values(act.Members)))
	members, err := e.freezable(ctx, roots, act.Ends)
	if err != nil {
		return nil, err
	}
	message, overruled := "Freeze", false
	if act.Ends {
		message = "Unfreeze"
	}
	for _, p := range e.Projects {
		act.Members = slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return !slices.Contains(members[p], root) })
		var now []record.Hold
		if err := repository.EditEnv(ctx, e.site, message, project.LedgerPrefix(p), e.Name, func(env *rootstate.Env) {
			if len(roots) == 0 || len(act.Members) > 0 {
				overruled = env.Holds.Act(act) || overruled
			}
			now = env.Holds.Freezes()
		}); err != nil {
			return nil, err
		}
		for _, hold := range now {
			lines = append(lines, e.describe(p, hold, quote))
		}
	}
	if len(lines) == 0 {
		lines = []string{"Nothing is frozen in " + quote(e.Name) + " now."}
	}
	if overruled {
		lines = append(lines, "A later freeze or unfreeze takes precedence over this one.")
	}
	return lines, nil
}

// freezable checks roots, and returns the valid names of each project. A root that was deleted while
// it was frozen can still be unfrozen.
func (e Env) freezable(ctx context.Context, roots []string, ends bool) (map[string][]string, error) {
	if len(roots) == 0 {
		return nil, nil
	}
	members, err := e.members(ctx)
	if err != nil {
		return nil, err
	}
	snap, err := e.site.Snapshot(ctx)
	for i := 0; ends && err == nil && i < len(e.Projects); i++ {
		var env rootstate.Env
		p := e.Projects[i]
		env, err = repository.ReadEnv(snap, project.LedgerPrefix(p), e.Name)
		for _, hold := range env.Holds.Freezes() {
			members[p] = append(members[p], hold.Members...)
		}
	}
	if err != nil {
		return nil, err
	}
	return members, e.checkRoots(roots, members)
}

func (e Env) describe(member string, hold record.Hold, quote func(string) string) string {
	names := func(roots []string) string {
		quoted := make([]string, len(roots))
		for i, root := range roots {
			quoted[i] = quote(root)
		}
		return strings.Join(quoted, ", ")
	}
	what, where := names(hold.Members), quote(e.Name)
	if len(hold.Members) == 0 {
		what = "every root"
	}
	if len(hold.Except) > 0 {
		what += " except " + names(hold.Except)
	}
	if member != "" {
		where += " of " + quote(member)
	}
	since, _ := time.Parse(time.RFC3339Nano, hold.Timestamp) // checked when it was read
	return fmt.Sprintf("Frozen in %s: %s, by %s since %s. Reason: %s", where, what, quote(hold.By), since.UTC().Format("2006-01-02 15:04 UTC"), quote(hold.Reason))
}
