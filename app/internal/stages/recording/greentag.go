package recording

// This file tags the commits whose required checks passed.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// TagInput names the branch whose commits are checked.
type TagInput struct {
	Client *repository.Client
	Green  project.Green
	DryRun bool
	// SkipCI asks GitLab to start no pipeline for the tags.
	SkipCI bool

	// applied has the commit last applied to each environment. If nil, the whole window is checked.
	applied map[string]bool
}

// Judged is the result of reading one commit's checks.
type Judged struct {
	Commit   string
	Failed   []string      // required checks that failed
	Tag      *green.TagDue // the tag that was pushed, if any
	Rejected *git.Rejected // why the remote refused the tag
	Revoked  bool

	passed bool
}

// TagGreen checks the branch's recent and waiting mainline commits, and pushes and returns their new
// tags. A dry run only returns them. Tags are never moved. The caller must fetch the branch and
// tags first. A rejected tag is an error, but the others are still pushed.
func TagGreen(ctx context.Context, st *stage.Stage, in TagInput) ([]green.TagDue, error) {
	return tagsOf(tick(ctx, st, in))
}

func tagsOf(judged []Judged, err error) ([]green.TagDue, error) {
	var made []green.TagDue
	for _, j := range judged {
		if j.Tag != nil {
			made = append(made, *j.Tag)
		}
		if j.Rejected != nil {
			err = errors.Join(err, j.Rejected)
		}
	}
	return made, err
}

func tick(ctx context.Context, st *stage.Stage, in TagInput) ([]Judged, error) {
	now := st.Now()
	commits, tags, err := in.candidates(ctx, now)
	if err != nil {
		return nil, err
	}
	var judged []Judged
	isGreen := green.Count(tags, commits).Green
	superseded := false
	for _, sha := range commits {
		if superseded && isGreen[sha] {
			continue
		}
		j, err := in.evaluate(ctx, sha, tags, now)
		if err != nil {
			return judged, err
		}
		judged = append(judged, j)
		delete(in.applied, sha)
		if in.applied != nil && len(in.applied) == 0 && j.passed {
			superseded = true // every environment is past the older commits, so skip them
		}
	}
	return judged, nil
}

// evaluate reads a commit's checks, unless it is revoked, and pushes any new tag.
func (in TagInput) evaluate(ctx context.Context, sha string, tags []green.Tag, now time.Time) (j Judged, err error) {
	j = Judged{Commit: sha, Revoked: slices.ContainsFunc(tags, func(t green.Tag) bool { return t.Name == green.RevokedPrefix+sha })}
	if j.Revoked {
		return j, nil
	}
	runs, err := in.Client.CheckRuns(ctx, in.Green, sha)
	if err != nil {
		return j, fmt.Errorf("reading the checks of %s: %w", sha, err)
	}
	verdict := green.Judge(in.Green, runs)
	j.Failed = green.WaitsFor(in.Green, runs).Failed
	j.passed = verdict.State == green.Pass
	due := green.Due(in.Green, sha, in.Green.Branch, tags, verdict, now)
	if due == nil {
		return j, nil
	}
	err = in.push(ctx, due, now)
	switch rejected, forbidden := git.Forbidden(err); {
	case forbidden:
		j.Rejected = rejected
	case err == nil:
		j.Tag = due
		j.Revoked = !j.passed
	case !errors.Is(err, git.ErrTagExists): // otherwise another writer created it
		return j, err
	}
	return j, nil
}

func (in TagInput) push(ctx context.Context, tag *green.TagDue, now time.Time) error {
	if in.DryRun {
		return nil
	}
	option := ""
	if in.SkipCI {
		option = "ci.skip"
	}
	return in.Client.Clone.PushTag(ctx, tag.Name, tag.Commit, tag.Message, now, option)
}

// TagGreenBranch fetches a branch and tags its commits as TagGreen does, if it is ci.green.branch.
func TagGreenBranch(ctx context.Context, st *stage.Stage, client *repository.Client, branch string) ([]green.TagDue, error) {
	return tagsOf(JudgeBranch(ctx, st, client, branch))
}

// JudgeBranch is TagGreenBranch with a result for each commit, newest first. Rejected tags are results, not errors. It
// skips green commits older than what every environment has applied.
func JudgeBranch(ctx context.Context, st *stage.Stage, client *repository.Client, branch string) ([]Judged, error) {
	tip, err := client.TipOf(ctx, branch)
	if errors.Is(err, repository.ErrGone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	d, err := client.Declaration(ctx, tip)
	if err != nil || d.Green == nil || d.Green.Branch != branch {
		if err != nil && repository.ForUser(err) != nil {
			return nil, nil //nolint:nilerr // an invalid declaration names no branch
		}
		return nil, err
	}
	return tick(ctx, st, TagInput{
		Client: client, Green: *d.Green, applied: lastApplied(ctx, st, client, branch, tip),
		SkipCI: client.Repo.Instance.Kind == engine.GitLab && !d.TagPipelines(true),
	})
}

// lastApplied returns the commits last applied to the branch's environments, or nil if
// one is unknown. It only saves requests, so the ledger as last fetched is sufficient.
func lastApplied(ctx context.Context, st *stage.Stage, client *repository.Client, branch, tip string) map[string]bool {
	b, err := client.BoundAt(ctx, tip)
	if err != nil {
		return nil
	}
	places := b.Places(branch, st.DefaultEnv)
	snap, err := client.Ledger.Fetched(ctx)
	if err != nil || len(places) == 0 {
		return nil
	}
	commits := map[string]bool{}
	for _, at := range places {
		env, err := repository.ReadDeployed(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		if err != nil || env.Applied == nil {
			return nil
		}
		commits[env.Applied.Commit] = true
	}
	return commits
}
