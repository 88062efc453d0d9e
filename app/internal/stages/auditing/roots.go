package auditing

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

func isPart(r record.Apply) bool { return len(r.Behind)+len(r.Members) > 0 }

// byRoot reports whether the apply ran each root separately. That was decided by the branch's tip at the time, so the
// applied commit's declaration is not enough: partial records also show it.
func (t *tracer) byRoot() bool {
	r := t.record
	if r.Correction > 0 || r.Via == record.ViaGate || r.Via == record.ViaRelease {
		return false
	}
	return isPart(r) || len(t.ahead) > 0 || t.declaredByRoot
}

// finished returns the members that the apply brought up to date. It is empty if all members applied together.
func (t *tracer) finished() ([]string, error) {
	if isPart(t.record) || t.record.Digest.IsZero() || !t.byRoot() && len(t.ahead) == 0 {
		return t.record.Members, nil
	}
	plan, err := guards.ApprovedSide(t.snap, t.prefix, t.record.Digest, "")
	return applygates.MembersOf(plan.Doc), err
}

// span returns the apply's range of commits, with the given merges as the ones that it includes.
func (t *tracer) span(merges []record.Merge) rootstate.Span {
	var commits []string
	for _, m := range merges {
		commits = append(commits, m.Commit)
	}
	return rootstate.Span{Range: t.progress()}.WithMerges(commits, merges)
}

// progress returns the commit to which partial applies had brought each member. With overlapping runs, that may be
// newer than the applied range.
func (t *tracer) progress() rootstate.Range {
	ahead := maps.Clone(t.ahead)
	for member, at := range ahead {
		if t.index[at] < t.index[t.record.Commit] {
			ahead[member] = t.record.Commit
		}
	}
	return rootstate.Range{Commits: t.applied(), Ahead: ahead}
}

// reviewRule returns the review rule of a gate whose plan includes merges. By root, an author of one
// merge may approve the others.
func (t *tracer) reviewRule(g record.Gate, merges []record.Merge) (*gate.ReviewRule, error) {
	if !t.byRoot() {
		var authors []string
		span := t.span(merges)
		for _, m := range merges {
			if !span.Cancelled(m, "") {
				authors = append(authors, m.Authors...)
			}
		}
		return excluding(authors), nil
	}
	plan, err := guards.ApprovedSide(t.snap, t.prefix, g.Digest, "")
	if err != nil {
		return nil, err
	}
	return t.rootsRule(applygates.MembersOf(plan.Doc), merges)
}

// rootsRule returns the review rule under which each unapplied merge of the roots needs its own quorum.
func (t *tracer) rootsRule(roots []string, merges []record.Merge) (_ *gate.ReviewRule, err error) {
	rule := &gate.ReviewRule{Carried: map[string][]string{}}
	span := t.span(merges)
	var carried []string
	for _, root := range roots {
		rule.Carried[root] = nil
		for _, m := range lineage.Carried(span, []string{root}) {
			if !span.Cancelled(span.Merges[span.Position(m.Commit)], root) {
				rule.Carried[root] = append(rule.Carried[root], m.Commit)
				carried = append(carried, m.Commit)
			}
		}
	}
	for _, m := range merges {
		if slices.Contains(carried, m.Commit) {
			m.Authors = excluding(m.Authors).Authors // only the forge knows who has linked an address since
			rule.Merges = append(rule.Merges, applygates.AsIncluded(m))
		}
	}
	votes := sync.OnceValues(func() (rootstate.Votes, error) { return t.allVotes(merges) })
	applygates.ClearAuthors(rule.Merges, rule.Carried, nil, func(commit string) bool {
		valid, mergeErr := t.keepsApproval(*span.Record(commit))
		err = cmp.Or(err, mergeErr)
		if valid {
			return true
		}
		all, votesErr := votes()
		err = cmp.Or(err, votesErr)
		m := span.Merges[span.Position(commit)]
		m.Authors = excluding(m.Authors).Authors
		return len(applygates.ApprovedAtGates(span, t.quorumOf(all), m, roots)) > 0
	})
	return rule, err
}

// keepsApproval reports whether a merge's own approval was valid for all that it changed.
func (t *tracer) keepsApproval(m record.Merge) (bool, error) {
	if !applygates.WhollyApproved(m) {
		return false, nil
	}
	q, facts := history.MergeQuery(t.policy, m)
	v, err := t.decide(q, facts, excluding(m.Authors))
	return v.Open && len(v.Lacks) == 0, err
}

func excluding(authors []string) *gate.ReviewRule {
	return &gate.ReviewRule{Authors: applygates.AuthorsRule(authors).Authors}
}

// isRootsGate reports whether a gate of the applied commit approved some members' plans, as a merge does.
func (t *tracer) isRootsGate(g record.Gate) bool {
	return t.byRoot() && applygates.KindOf(g.Gate, t.policy.Env.Gate).OfFirstPlan()
}

// cover decides each member that the apply finished, by the approved plans since the member's own commit.
func (t *tracer) cover(approved []cover.Merge, plan cover.Side, merges []record.Merge) ([]cover.Verdict, error) {
	if len(t.ahead) > 0 || t.byRoot() {
		plan.Doc = new(*plan.Doc)
		plan.Doc.Members = slices.DeleteFunc(slices.Clone(plan.Doc.Members), func(m changeset.Member) bool { return !slices.Contains(t.members, m.Member) })
	}
	quorum, err := t.quorumFor(t.votes, applygates.MembersOf(plan.Doc), merges)
	apply := rootstate.Apply{Range: t.span(merges).Range, ByRoot: t.byRoot(), Quorum: quorum}
	apply.Unfinished = t.record.Commit // assume an earlier attempt: the ledger keeps only the last
	return apply.Cover(approved, plan, nil).Members, err
}

// advance notes the members that a partial apply brought to its commit.
func (e *environment) advance(part record.Apply) {
	for _, name := range part.Members {
		e.ahead[name] = part.Commit
	}
}

// checkAhead reports a member that the ledger has at a commit for which no partial apply is recorded.
func (e *environment) checkAhead(parts []record.Apply) {
	env, err := repository.ReadDeployed(e.snap, e.prefix, e.name)
	if err != nil {
		return // the check of that record reports the error
	}
	roots := env.Commits()
	for _, name := range slices.Sorted(maps.Keys(roots.Ahead)) {
		at := roots.Ahead[name]
		if !slices.ContainsFunc(parts, func(p record.Apply) bool { return p.Commit == at && !slices.Contains(p.Behind, name) }) {
			e.gap(at, codeMissing, "no apply is recorded that brought "+name+" to this commit")
		}
	}
}
