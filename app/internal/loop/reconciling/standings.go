package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Standings is what was last derived for a merged pull request, or for a branch's commits without one. It is
// stored for the pages, and for the statuses of the commits.
type Standings struct {
	Branch string `json:"branch"`
	// Facts is the fingerprint that the branch had.
	Facts   string           `json:"facts,omitempty"`
	Entries []standing.Entry `json:"entries"`
}

// StandingsTarget is the post that stores the Standings of a pull request.
func StandingsTarget(number int) string { return fmt.Sprintf("standings:%d", number) }

// PushesTarget is the post that stores the Standings of a branch.
func PushesTarget(branch string) string { return "pushes:" + branch }

func (s Standings) waits() bool {
	return slices.ContainsFunc(s.Entries, func(e standing.Entry) bool { return !e.Done() })
}

func placeOf(at place) standing.Place { return standing.Place{Env: at.Env.Name, Member: at.Member} }

// saveStandings stores those of a merged pull request, and reports whether it was waiting before.
func (r *Reconciler) saveStandings(ctx context.Context, repo engine.Repo, change engine.Change, fingerprint string, views []view) (waited bool, _ error) {
	before, err := posting.Load[Standings](ctx, r.Poster.Posts, repo, StandingsTarget(change.Number))
	if err != nil {
		return false, err
	}
	now := Standings{Branch: change.BaseBranch, Facts: fingerprint}
	for _, v := range views {
		now.Entries = append(now.Entries, standing.Entry{Place: placeOf(v.at), Standing: v.standing, Merge: cmp.Or(v.commit, change.MergeCommit), Pull: change.Number})
	}
	return before.waits(), posting.SaveChanged(ctx, r.Poster.Posts, repo, StandingsTarget(change.Number), now)
}

// readPushes bounds the commits without a pull request whose standings are derived in a place.
const readPushes = 10

// storePushes derives the standings of the unapplied commits that have no pull request, and so no job of their own.
func (r *Reconciler) storePushes(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, b repository.Bound, branch, tip string) error {
	facts := branchFacts{Reconciler: r, client: client, snap: snap, declaration: b.Declaration, places: b.Places(branch, r.DefaultEnv)}
	for _, at := range r.stored(facts.places) {
		if !at.Env.ApplyOnMerge {
			continue
		}
		env, err := repository.ReadDeployed(snap, project.LedgerPrefix(at.Member), at.Env.Name)
		if err != nil {
			return err
		}
		merges, err := mergesBetween(ctx, client, snap, at, tip, env.Base())
		merges = slices.DeleteFunc(merges, func(m record.Merge) bool { return !m.Direct() || m.Status == string(report.Nothing) })
		for _, m := range merges[:min(len(merges), readPushes)] {
			err = errors.Join(err, facts.add(ctx, engine.Change{BaseBranch: branch, MergeCommit: m.Commit}, at))
		}
		if err != nil {
			return err
		}
	}
	return posting.SaveChanged(ctx, r.Poster.Posts, client.Repo, PushesTarget(branch), Standings{Branch: branch, Entries: facts.board().Merges})
}

// mergesBetween returns the records of the commits from one back to another, newest first. Without the older one in
// that history, it reads only the newest.
func mergesBetween(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, newer, older string) ([]record.Merge, error) {
	if newer == older || newer == "" {
		return nil, nil
	}
	walk := git.Walk{Max: repository.FirstContact}
	if precedes, _ := client.Clone.IsAncestor(ctx, older, newer); precedes { // it fails for a commit that the clone lacks
		walk = git.Walk{Max: repository.SearchDepth, Stop: older}
	}
	line, err := mainlineAt(client, snap, at).Walk(ctx, newer, walk)
	if errors.Is(err, git.ErrUnknownRevision) { // the ledger is newer than the clone's copy of the branch
		return nil, nil
	}
	var merges []record.Merge
	for _, c := range line {
		if m, _ := repository.ReadMerge(snap, project.LedgerPrefix(at.Member), at.Env.Name, c.SHA); m != nil { // an apply reports an invalid one
			merges = append(merges, *m)
		}
	}
	return merges, err
}

// readCommits reads what the statuses of a place's commits are derived from. due is the commit whose apply is due, or "".
func (r *Reconciler) readCommits(ctx context.Context, client *repository.Client, at place, newest Run, due string, running []Run) (standing.Commits, error) {
	head := newest.Apply.Report.Head
	facts := standing.Commits{Place: placeOf(at), Head: head, Runs: map[string]standing.Status{}}
	awaited, awaitedErr := r.Awaited(ctx, client.Repo, newest.Apply)
	retrying, retryErr := r.retrying(ctx, client.Repo, newest)
	tracked, err := posting.Load[[]string](ctx, r.Poster.Posts, client.Repo, pendingTarget(at))
	if err := errors.Join(awaitedErr, retryErr, err); err != nil {
		return facts, err
	}
	hint := strings.Replace(retryHint, "chant apply", "chant apply "+at.Env.Name, 1) // which works on any pull request
	for _, run := range append(awaited, newest) {
		s := run.status(hint)
		facts.Runs[run.Apply.Report.Head] = standing.Status{Outcome: s.state, Summary: s.description, URL: r.RunURL(run.ID)}
	}
	switch {
	case retrying:
		facts.Runs[head] = standing.Status{Outcome: note.Pending, Summary: standing.RetrySummary(head), URL: r.RunURL(newest.ID)}
	case due == head && newest.stopped(), due != "" && due != head && len(running) > 0:
		facts.Runs[due] = standing.Status{Outcome: note.Pending, Summary: dueBehind(due, at, running).Summary(), URL: cmp.Or(facts.Runs[due].URL, r.RunURL(newest.ID))}
	}
	facts.Tracked = tracked
	overtaken := lists.Without(tracked, slices.Collect(maps.Keys(facts.Runs)))
	if len(overtaken) == 0 {
		return facts, nil
	}
	line, lineErr := mainlineAt(client, nil, at).Of(ctx, at.Env.Branch)
	facts.Line = repository.SHAs(line)
	facts.Stored, err = r.storedOf(ctx, client, at, overtaken)
	return facts, errors.Join(lineErr, err)
}

// storedOf returns the stored standings of the merges at some commits, among others.
func (r *Reconciler) storedOf(ctx context.Context, client *repository.Client, at place, commits []string) (entries []standing.Entry, _ error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	targets := []string{PushesTarget(at.Env.Branch)}
	for _, commit := range commits {
		m, readErr := repository.ReadMerge(snap, project.LedgerPrefix(at.Member), at.Env.Name, commit)
		err = errors.Join(err, readErr)
		if m != nil && m.PR != nil {
			targets = append(targets, StandingsTarget(*m.PR))
		}
	}
	for _, target := range targets {
		stored, loadErr := posting.Load[Standings](ctx, r.Poster.Posts, client.Repo, target)
		err = errors.Join(err, loadErr)
		entries = append(entries, stored.Entries...)
	}
	return entries, err
}
