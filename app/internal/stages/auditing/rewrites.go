package auditing

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/record"
)

// Rewrite is a break in an environment's history: its branch lost a deployed commit.
type Rewrite struct {
	Env       string `json:"env"`
	Project   string `json:"member,omitempty"`
	Replaced  string `json:"replaced"`
	Commit    string `json:"commit"`
	Base      string `json:"base"`
	Timestamp string `json:"timestamp"`
	// Untraced are the applied commits that the branch lost. Their approvals cannot be checked.
	Untraced []string `json:"untraced,omitempty"`
}

// rewrites are the report's rewrites of one environment, oldest first.
type rewrites []Rewrite

// listRewrites adds the environment's rewrites to the report, and returns them.
func (e *environment) listRewrites() (rewrites, error) {
	paths, err := e.listShards(record.RewritePath(e.prefix, e.name, "00"))
	if err != nil {
		return nil, err
	}
	first := len(e.report.Rewrites)
	for _, file := range paths {
		data, _, err := e.snap.Read(file)
		if err != nil {
			return nil, err
		}
		r, err := record.ParseRewrite(data)
		if err != nil {
			e.gap("", codeUnreadable, file+": "+err.Error())
			continue
		}
		e.report.Rewrites = append(e.report.Rewrites, Rewrite{Env: e.name, Project: e.projectName, Replaced: r.Replaced, Commit: r.Commit, Base: r.Base, Timestamp: r.Timestamp})
	}
	own := e.report.Rewrites[first:]
	slices.SortFunc(own, func(a, b Rewrite) int { return strings.Compare(a.Timestamp, b.Timestamp) })
	return own, nil
}

// lose handles an apply whose commit is no longer on the branch. It adds it to Untraced of the first rewrite after it,
// and reports whether there is such a rewrite.
func (all rewrites) lose(r record.Apply) bool {
	i := slices.IndexFunc(all, func(rewrite Rewrite) bool { return rewrite.Timestamp >= r.Timestamp })
	if i >= 0 && !slices.Contains(all[i].Untraced, r.Commit) {
		all[i].Untraced = append(all[i].Untraced, r.Commit)
	}
	return i >= 0
}

// startAt reports whether the environment's history started again from base after one of the rewrites.
func (all rewrites) startAt(base string) bool {
	return slices.ContainsFunc(all, func(r Rewrite) bool { return r.Base == base })
}
