package lineage

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Commit is a commit of a mainline, with its records. Either may be nil.
type Commit struct {
	ID, Parent string
	Merge      *record.Merge
	Apply      *record.Apply
}

// Landing is a merge or a pushed commit. Merge is nil unless it is recorded.
type Landing struct {
	From, To string
	Merge    *record.Merge
	// Applied is the apply that deployed the landing, if that apply's commit is among those given to Landings.
	Applied *record.Apply
}

// Landings groups a mainline, newest first. The commits of a recorded rebase merge are one landing.
func Landings(line []Commit) (all []Landing) {
	var applied *record.Apply
	for _, c := range line {
		leftItsRange := applied != nil && applied.Base == c.ID
		if c.Apply != nil || leftItsRange {
			applied = c.Apply
		}
		if len(all) > 0 && all[len(all)-1].From != c.ID {
			continue
		}
		l := Landing{From: c.Parent, To: c.ID, Merge: c.Merge, Applied: applied}
		if c.Merge != nil {
			l.From = c.Merge.Base
		}
		all = append(all, l)
	}
	return all
}

// OnTopOf returns base and the commits older than it. A plan made on base also shows their unapplied changes. commits is
// newest first.
func OnTopOf(commits []string, base string) []string {
	if i := slices.Index(commits, base); i >= 0 {
		return commits[i:]
	}
	return nil
}

// Carried returns the records of the merges that are known to affect one of the roots, and that this root has not applied
// yet.
func Carried(s rootstate.Span, roots []string) (carried []record.Merge) {
	for _, m := range s.Merges {
		carries := func(root string) bool {
			return !s.HasApplied(root, m.Commit) && rootstate.Concerns(m, root, nil) > rootstate.Possible
		}
		if stored := s.Record(m.Commit); stored != nil && slices.ContainsFunc(roots, carries) {
			carried = append(carried, *stored)
		}
	}
	return carried
}

// Revocation returns the last revocation of a merged pull request, unless it was approved again before the merge. lines
// are the pull request's gate file.
func Revocation(m record.Merge, lines []gate.Record) (last rootstate.Revocation, revoked bool) {
	for _, l := range lines {
		switch {
		case l.Gate != m.Gate || cmp.Or(l.Environment, m.Env) != m.Env:
		case l.RevokedBy != "":
			last = rootstate.Revocation{By: l.RevokedBy, Timestamp: l.Timestamp}
		case l.IsResolution() && l.Timestamp > last.Timestamp && l.Timestamp <= m.Timestamp:
			last = rootstate.Revocation{}
		}
	}
	return last, last.By != ""
}
