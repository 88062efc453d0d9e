package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine/selectors"
)

// settings reports the server's settings that match no repository, environment or root.
func (d *Doctor) settings(ctx context.Context, checked []*repository) (out []finding) {
	entries := selectors.Entries(d.Config)
	result := selectors.Check(entries, d.known(ctx, entries, checked))
	for _, f := range result.Unmatched {
		out = append(out, warning("%s", f.Message).fixBy("%s", f.Fix))
	}
	if len(result.Unchecked) > 0 {
		out = append(out, unchecked("%s may match something in a repository or branch that was not read", strings.Join(result.Unchecked, ", ")))
	}
	if len(out) == 0 {
		return []finding{passed("found no entry that matches nothing")}
	}
	return out
}

func (d *Doctor) known(ctx context.Context, entries []selectors.Entry, checked []*repository) selectors.Known {
	known := selectors.Known{Resolve: d.Config.Named, Partial: d.Partial}
	if !d.Partial {
		known.Exists = matching.LookUpUnserved(ctx, d.Config, d.Forge)
	}
	for _, r := range checked {
		served := selectors.Repository{Repo: r.listed, Unread: r.workspace == nil && !r.undeclared && !r.info.Archived}
		if r.workspace != nil {
			served.Envs = selectors.EnvsOf(r.workspace.Declaration, r.workspace.Projects, d.Config.DefaultEnv)
		}
		if r.missing {
			known.AddMissing(entries, r.listed)
		} else {
			known.Served = append(known.Served, served)
		}
	}
	for _, match := range d.Matches {
		if !slices.ContainsFunc(checked, func(r *repository) bool { return selectors.Matches(r.listed, match) }) {
			known.Served = append(known.Served, selectors.Repository{Repo: match})
		}
	}
	return known
}
