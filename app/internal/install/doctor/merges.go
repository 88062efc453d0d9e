package doctor

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/server/storage"
)

// stallAge is how long a merge may wait before it is worth a warning.
const stallAge = time.Hour

// merges reports the merged pull requests that have not applied, as the server last saw them.
func (r *repository) merges(ctx context.Context) []finding {
	if r.DB == nil {
		return []finding{unchecked("it needs the server's database")}
	}
	all, err := storage.Unapplied(ctx, r.DB)
	if err != nil {
		return []finding{unchecked("%v", err)}
	}
	return judgeMerges(slices.DeleteFunc(all, func(u storage.UnappliedMerge) bool { return u.RepoKey != r.repo.Key() }), time.Now())
}

// judgeMerges reports the oldest merge of each environment and reason. unapplied is oldest first.
func judgeMerges(unapplied []storage.UnappliedMerge, now time.Time) (out []finding) {
	for _, u := range storage.OldestByReason(unapplied) {
		age, where := now.Sub(u.MergedAt).Round(time.Minute), u.Env
		if u.Project != "" {
			where += " of " + u.Project
		}
		report := warning
		if u.Reason.NeedsOperator() {
			report = failed
		} else if age < stallAge {
			continue
		}
		out = append(out, report("#%d has waited %s in %s (%s): %s", u.Number, strings.TrimSuffix(max(age, time.Minute).String(), "0s"), where, u.Reason, u.Status).fixBy("the note on #%d has the next step", u.Number))
	}
	switch {
	case len(out) > 0:
		return out
	case len(unapplied) > 0:
		return []finding{passed("no merge has waited for an hour")}
	}
	return []finding{passed("no merge is waiting to apply")}
}
