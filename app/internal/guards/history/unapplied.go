package history

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Unapplied returns the merges in line, which has the commits since the environment's last complete apply, newest
// first. It omits those that every root has applied, so that one stopped root does not make the list of approvals to
// check grow. A merge may lack a record.
func (r Records) Unapplied(line []git.Commit) (merges []string, records []record.Merge, _ error) {
	commits, err := r.stillNeeded(line)
	if err != nil {
		return nil, nil, err
	}
	for _, commit := range commits {
		m, err := r.merge(commit)
		if err != nil {
			return nil, nil, err
		}
		if m != nil {
			if len(merges) > 0 && merges[len(merges)-1] == m.PartOf {
				continue
			}
			records = append(records, *m)
		}
		merges = append(merges, commit)
	}
	return merges, records, nil
}

// stillNeeded returns the commits of line that some root has yet to apply, or whose gates have an approval or a revocation
// for a root that is behind.
func (r Records) stillNeeded(line []git.Commit) (commits []string, _ error) {
	var last *record.Apply
	for i, c := range line {
		if last == nil {
			parts, err := repository.ReadParts(r.snap, r.prefix, r.env, c.SHA)
			if err != nil {
				return nil, err
			} else if len(parts) > 0 {
				last = &parts[len(parts)-1]
			}
		}
		needed := last == nil || i == 0 || slices.Contains(last.Pending, c.SHA)
		if !needed {
			lines, err := r.lines(project.OpGreen(c.SHA, r.projectName()))
			if err != nil {
				return nil, err
			}
			needed = slices.ContainsFunc(lines, func(l gate.Record) bool { return r.decidesFor(l, last.Behind) })
		}
		if needed {
			commits = append(commits, c.SHA)
		}
	}
	return commits, nil
}

// decidesFor reports whether a gate record may approve or revoke a plan of one of the members.
func (r Records) decidesFor(l gate.Record, members []string) bool {
	if !l.IsResolution() {
		return l.RevokedBy != ""
	}
	doc := guards.ApprovedDocument(r.snap, r.prefix, l)
	return doc != nil && slices.ContainsFunc(doc.Members, func(m changeset.Member) bool { return slices.Contains(members, m.Member) })
}

// Below returns the recorded merges that a pull request's plan of the roots was made on top of, and that the
// environment has not completely applied. It returns none if the environment deploys only by releases.
func (r Records) Below(ctx context.Context, client *repository.Client, plan guards.Origin, roots []string, applyOnMerge bool) (span rootstate.Span, _ error) {
	env, err := repository.ReadDeployed(r.snap, r.prefix, r.env)
	if err != nil {
		return span, err
	}
	lastByMerge := env.Applied != nil && env.Applied.Via != record.ViaRelease
	byMerges := applyOnMerge || lastByMerge
	if !byMerges || plan.Base == "" || env.Base() == plan.Base {
		return span, nil
	}
	walk := git.Walk{Max: repository.FirstContact}
	if env.Base() != "" {
		walk = git.Walk{Max: repository.SearchDepth, Stop: env.Base()}
	}
	line, err := repository.MainlineOf(client, r.snap, r.env, r.projectName()).Walk(ctx, plan.Base, walk)
	if errors.Is(err, git.ErrUnknownRevision) { // the apply is newer than this clone, and so than the plan
		return span, nil
	} else if err != nil {
		return span, err
	}
	records, unreadable := r.Merges(repository.SHAs(line))
	if len(unreadable) > 0 {
		return span, unreadable[0].Err
	}
	span.Range = rootstate.Range{Commits: repository.SHAs(line), Ahead: env.Commits().Ahead}
	for _, root := range roots {
		if at := span.Ahead[root]; at != "" && !slices.Contains(span.Commits, at) {
			if newer, _ := client.Clone.IsAncestor(ctx, plan.Base, at); newer { // the root is ahead of the plan's base
				span.Commits = slices.Insert(span.Commits, 0, at)
			}
		}
	}
	span.Records = records
	span.Merges = rootstate.WithNewNames(records, plan.Renamed, span.HasApplied)
	if env.Base() == "" && len(records) == 0 {
		line, err = r.awaitingFirstRecord(ctx, client, line)
	}
	span.Unrecorded = aboveRecords(line, span)
	return span, err
}

// awaitingFirstRecord returns the commits of a line that still need a merge record: those after the environment was
// declared and after the last green commit. Older code counts as reviewed.
func (r Records) awaitingFirstRecord(ctx context.Context, client *repository.Client, line []git.Commit) ([]git.Commit, error) {
	if len(line) < 2 {
		return nil, nil
	}
	green, err := repository.LastGreen(ctx, client, line)
	if err != nil {
		return nil, err
	}
	for i, c := range line {
		if c.SHA == green || c.Parent == "" {
			return line[:i], nil
		}
		if predates, err := repository.Predates(ctx, client, c.Parent, r.env); err != nil || predates {
			return line[:i], err
		}
	}
	return line, nil
}

func aboveRecords(line []git.Commit, span rootstate.Span) (commits []record.Merge) {
	for _, c := range line[:min(len(line), repository.FirstContact)] {
		if span.Record(c.SHA) != nil || c.Parent == "" {
			break
		}
		commits = append(commits, record.Merge{Commit: c.SHA, Base: c.Parent})
	}
	return commits
}
