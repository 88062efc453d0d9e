package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// AsIncluded describes a merge as a part of a later plan.
func AsIncluded(m record.Merge) cover.Included {
	return cover.Included{Name: rootstate.MergeName(m), Commit: m.Commit, Authors: repository.AuthorsRule(m.Authors).Authors, Members: m.Changed}
}

// Unapproved returns what a merge changed without a valid approval, if anything. valid is that of the
// approval in its record.
func Unapproved(m record.Merge, valid bool) []cover.Included {
	in := AsIncluded(m)
	in.Members = slices.DeleteFunc(slices.Clone(m.Changed), func(member string) bool {
		return valid && m.ApprovedSources[member] != "" || m.SameCode[member].After != "" || slices.Contains(m.Reviewed, member)
	})
	if m.Status == string(report.Nothing) || len(in.Members) == 0 && (valid || len(m.Changed) > 0) {
		return nil
	}
	return []cover.Included{in}
}

// base returns the records of the merges below the question's plan since the environment's base, newest first, and
// the same as a range with the present names of roots.
func (q PullQuestion) base(ctx context.Context, snap *ledger.Snapshot) (merges []record.Merge, r rootstate.Range, _ error) {
	origin := planning.OriginOf(q.Plan.Shown)
	env, err := repository.ReadDeployed(snap, q.prefix(), q.Policy.Env.Name)
	applied := env.Applied
	byMerges := q.Policy.Env.ApplyOnMerge || applied != nil && applied.Via != record.ViaRelease
	if err != nil || !byMerges || origin.Base == "" || env.Base() == origin.Base {
		return nil, r, err
	}
	walk := git.Walk{Max: FirstContact}
	if env.Base() != "" {
		walk = git.Walk{Max: SearchDepth, Stop: env.Base()}
	}
	line, err := repository.MainlineOf(q.Site, snap, q.Policy.Env.Name, q.Member).Walk(ctx, origin.Base, walk)
	if errors.Is(err, git.ErrUnknownRevision) { // the apply is newer than this clone, and so than the plan
		return nil, r, nil
	} else if err != nil {
		return nil, r, err
	}
	r = rootstate.Range{Commits: repository.SHAs(line), Ahead: env.Commits().Ahead}
	for _, m := range q.Plan.Document.Members {
		if at := r.Ahead[m.Member]; at != "" && !slices.Contains(r.Commits, at) {
			if newer, _ := q.Site.Clone.IsAncestor(ctx, origin.Base, at); newer { // it has applied the plan's whole base
				r.Commits = slices.Insert(r.Commits, 0, at)
			}
		}
	}
	for _, c := range line {
		if m, err := repository.ReadMerge(snap, q.prefix(), q.Policy.Env.Name, c.SHA); err != nil {
			return nil, r, err
		} else if m != nil {
			merges = append(merges, *m)
		}
	}
	r.Merges = rootstate.WithNewNames(merges, origin.Renamed, r.HasApplied)
	return merges, r, nil
}

// included lists the unapplied merges that changed a member which the question's plan changes, newest
// first. Under the review rule, it also returns those that need an approver who did not write them.
func (q PullQuestion) included(ctx context.Context, snap *ledger.Snapshot) (rows []report.Merge, unapproved []cover.Included, err error) {
	merges, base, err := q.base(ctx, snap)
	if err != nil {
		return nil, nil, err
	}
	origin := planning.OriginOf(q.Plan.Shown)
	planned := func(in cover.Included) bool {
		return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
			return in.Changed(m.Member) && !origin.Nothing[m.Member] && !base.HasApplied(m.Member, in.Commit)
		})
	}
	for i, named := range base.Merges {
		m := merges[i]
		if !slices.ContainsFunc(Unapproved(named, false), planned) {
			continue
		}
		row := report.Merge{Commit: m.Commit, PR: m.PR}
		if m.Approved != nil {
			v, err := CheckMerge(ctx, q.Site, snap, q.prefix(), q.Policy, m)
			if err != nil && !errors.Is(err, errNoForge) {
				return nil, nil, err
			}
			row = RowOf(m, v.Open || err != nil, v.Message)
		}
		if in := Unapproved(named, row.Approved != nil); q.Policy.ReviewRules && slices.ContainsFunc(in, planned) {
			unapproved, row.Authors = append(unapproved, in...), in[0].Authors
		}
		rows = append(rows, row)
	}
	return rows, unapproved, nil
}

// unreviewed returns, under the review rule, the deployed merges whose code the question's plan would run first.
func (q PullQuestion) unreviewed(snap *ledger.Snapshot) ([]cover.Included, error) {
	if !q.Policy.ReviewRules {
		return nil, nil
	}
	members := gating.MembersOf(q.Plan.Document)
	members = slices.DeleteFunc(members, func(name string) bool { return planning.OriginOf(q.Plan.Shown).Nothing[name] })
	return UnreviewedIn(snap, q.prefix(), q.Policy.Env.Name, members)
}

// RowOf describes an approved merge, given whether its approval is valid and why not.
func RowOf(m record.Merge, valid bool, why string) report.Merge {
	if !valid {
		return report.Merge{Commit: m.Commit, PR: m.PR, Invalid: why}
	}
	return report.Merge{Commit: m.Commit, PR: m.PR, Approved: m.Approved, ApprovedBy: m.Approval.ApprovedBy}
}

// PullRule returns the review rule for a new approval of a pull request's plan. It counts as authors
// those who wrote every unapproved merge that the plan includes, because their approval cannot help.
func PullRule(ctx context.Context, change engine.Change, base string, q PullQuestion) (*gate.ReviewRule, error) {
	rule, err := q.Site.ReviewRule(ctx, change, base)
	if err != nil {
		return nil, err
	}
	snap, err := q.Site.Snapshot(ctx)
	if err == nil {
		rule.Unreviewed, err = q.unreviewed(snap)
	}
	if err != nil || q.Plan.Document == nil {
		return rule, err
	}
	_, unapproved, err := q.included(ctx, snap)
	if err != nil || len(unapproved) == 0 || q.Policy.Env.ByRoot && q.changesBeside(unapproved) {
		return rule, err
	}
	barred, wider := unapproved[0].Authors, *rule
	for _, in := range unapproved {
		barred = lists.Among(barred, in.Authors)
	}
	wider.Authors = slices.Concat(rule.Authors, barred)
	return &wider, nil
}

// changesBeside reports whether the question's plan changes a member that none of some merges changed.
func (q PullQuestion) changesBeside(merges []cover.Included) bool {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
		return !nothing[m.Member] && len(m.Holes) == 0 && !slices.ContainsFunc(merges, func(in cover.Included) bool { return in.Changed(m.Member) })
	})
}
