package settle

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// explain renders the derived state as a reply.
func (c *Commander) explain(ctx context.Context, site *usecase.Site, comment forges.Comment, cmd command.Command) (answer, error) {
	derive := c.explainPull
	if comment.Ref.Number == 0 {
		derive = c.explainCommit
	}
	views, more, err := derive(ctx, site, comment.Ref)
	if err != nil {
		return answer{}, err
	}
	var reply strings.Builder
	for _, v := range views {
		reply.WriteString(note.Explain(v.note, cmd.Member) + "\n")
	}
	return answer{reply: cmp.Or(reply.String()+more, "Nothing is waiting for approval.\n"), rule: "explain"}, nil
}

func (c *Commander) explainCommit(ctx context.Context, site *usecase.Site, ref engine.CommentRef) (views []view, more string, err error) {
	runs, branch, err := c.runsOf(ctx, site, ref)
	if err != nil {
		return nil, "", err
	}
	places, err := c.placesOf(ctx, site, branch)
	for _, at := range inCI(places) {
		views = append(views, progressView(at, project.StageApply, "", "a CI job applies this environment; see the commit's status"))
	}
	for _, run := range runs {
		a := run.Apply
		views = append(views, c.runView(site, usecase.StatusPlace{Env: a.Policy.Env, Member: a.Member}, a.Policy, run))
	}
	return views, "", err
}

// explainPull also has the pull request settled, so that the other views are no older
// than the reply.
func (c *Commander) explainPull(ctx context.Context, site *usecase.Site, ref engine.CommentRef) (views []view, more string, err error) {
	change, err := site.Forge.Change(ctx, site.Repo, ref.Number)
	if err != nil {
		return nil, "", err
	}
	if views, err = c.viewsOf(ctx, site, change); err != nil {
		return nil, "", unlessGone(err)
	}
	if change.State == engine.Merged && slices.ContainsFunc(views, func(v view) bool { return v.note.Blocked != "" }) {
		if more, err = c.explainMerge(ctx, site, change); err != nil {
			return nil, "", err
		}
	}
	before, err := PullStates(ctx, c.Poster.Posts, site.Repo, change.Number)
	if err != nil {
		return nil, "", err
	}
	return withFormer(views, before, change), more, c.Next.Raise(ctx, site.Repo, PullOf(change.Number))
}

// viewsOf derives the state of any pull request without queueing or writing anything.
func (s *Settler) viewsOf(ctx context.Context, site *usecase.Site, change engine.Change) ([]view, error) {
	if change.State == engine.Closed {
		return s.closedViews(ctx, site, change)
	}
	tip, err := site.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return nil, err
	}
	if change.State == engine.Merged {
		return s.mergedViews(ctx, site, change, tip)
	}
	plans, err := s.plansOf(ctx, site, change, tip)
	if err != nil {
		return nil, err
	}
	if len(plans) > 0 {
		return s.openViews(ctx, site, change, tip, plans)
	}
	base, err := site.Bound(ctx, tip)
	if err != nil {
		return nil, err
	}
	why, err := s.notPlanned(ctx, site, change, base.Declaration)
	if err != nil {
		return nil, err
	}
	views, err := s.unplannedViews(ctx, site.Repo, change, onServer(base.Places(change.BaseBranch, s.DefaultEnv)), why)
	ofJobs, jobsErr := s.jobViews(ctx, site, change, tip)
	return append(views, ofJobs...), errors.Join(err, jobsErr)
}
