package settle

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// jobGates are the gates of CI jobs that a comment can approve. change is zero for a comment on a commit.
func (c *Commander) jobGates(ctx context.Context, site *usecase.Site, change engine.Change, comment forges.Comment) ([]gateAt, error) {
	if change.State == engine.Open {
		return c.jobPullGates(ctx, site, change, comment)
	}
	return c.jobGreenGates(ctx, site, change.BaseBranch)
}

// jobPullGates are the gates of the plans that jobs' notes showed when a comment was written.
// A note is untrusted, so its plan must be of the current head on a commit of the base branch.
// The record job plans that head again.
func (c *Commander) jobPullGates(ctx context.Context, site *usecase.Site, change engine.Change, comment forges.Comment) ([]gateAt, error) {
	b, _, err := site.BoundNow(ctx, change.BaseBranch)
	if err != nil {
		return nil, unlessGone(err)
	}
	var gates []gateAt
	for _, at := range inCI(b.Places(change.BaseBranch, c.DefaultEnv)) {
		shown, found, err := shownByJob(ctx, site, change, at, comment)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		g, err := c.pullGate(ctx, site, change, usecase.PolicyOf(b.Declaration, at.Env), KeptPlan{
			StoredPlan: usecase.StoredPlan{Shown: usecase.Shown{Origin: &gating.Origin{Head: shown.Head, Base: shown.Base}}}, Member: at.Member,
			Report: report.Report{Op: project.OpPull(change.Number, at.Member), Gate: at.Env.Gate, Digest: shown.Digest, Sources: shown.Sources, Base: shown.Base},
		})
		if err != nil {
			return nil, err
		}
		gates = append(gates, g)
	}
	return gates, nil
}

func shownByJob(ctx context.Context, site *usecase.Site, change engine.Change, at usecase.StatusPlace, comment forges.Comment) (shown note.ShownPlan, found bool, err error) {
	comments, err := site.Forge.RecentComments(ctx, site.Repo, change.Number)
	if err != nil {
		return shown, false, err
	}
	all, err := recording.ShownAmong(ctx, site, comments, at.Env.Name, at.Member)
	if shown, found = note.ShownAt(all, repository.CommentTime(comment)); err != nil || !found || shown.Head != change.Head {
		return shown, false, err
	}
	tip, err := site.TipOf(ctx, change.BaseBranch)
	if err := errors.Join(err, site.FetchHead(ctx, change.Number, change.Head)); err != nil {
		return shown, false, err
	}
	if _, err := site.Clone.Resolve(ctx, shown.Base+"^{commit}"); errors.Is(err, git.ErrUnknownRevision) {
		return shown, false, nil
	}
	if onBranch, err := site.Clone.IsAncestor(ctx, shown.Base, tip); err != nil || !onBranch {
		return shown, false, err
	}
	return shown, true, nil
}

// greenLines are the gate records of a green commit in one environment.
func greenLines(snap *ledger.Snapshot, at usecase.StatusPlace, commit string) ([]gate.Record, error) {
	lines, err := usecase.GateLines(snap, project.LedgerPrefix(at.Member), project.OpGreen(commit, at.Member))
	return slices.DeleteFunc(slices.Clone(lines), func(l gate.Record) bool { return l.Environment != "" && l.Environment != at.Env.Name }), err
}

// jobGreenGates are the gates that apply jobs have reached, each with its newest plan.
// The job checks the review rule, which needs the plan.
func (c *Commander) jobGreenGates(ctx context.Context, site *usecase.Site, branch string) ([]gateAt, error) {
	places, err := c.placesOf(ctx, site, branch)
	var gates []gateAt
	for _, at := range inCI(places) {
		t, found, err := c.unapplied(ctx, site, at)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		reached, err := reachedGates(ctx, site, at, t)
		if err != nil {
			return nil, err
		}
		gates = append(gates, reached...)
	}
	return gates, err
}

func reachedGates(ctx context.Context, site *usecase.Site, at usecase.StatusPlace, t usecase.Target) ([]gateAt, error) {
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	lines, err := greenLines(snap, at, t.Commit)
	var gates []gateAt
	for _, l := range slices.Backward(lines) {
		if !l.IsResolution() && !l.PlanDigest.IsZero() && !slices.ContainsFunc(gates, func(g gateAt) bool { return g.report.Gate == l.Gate }) {
			plan, err := gating.CurrentPlan(snap, t.Prefix, l)
			if err != nil {
				return nil, err
			}
			gates = append(gates, gateAt{policy: t.Policy, prefix: t.Prefix, report: report.Report{Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest, Sources: plan.Sources}})
		}
	}
	return gates, err
}

// jobRevocations are the gates of the commits that apply jobs were last started for.
func (c *Commander) jobRevocations(ctx context.Context, site *usecase.Site, snap *ledger.Snapshot, branch string, at usecase.StatusPlace) ([]revocation, error) {
	run, err := loadPost[ciRun](ctx, c.Poster.Posts, site.Repo, ciRunTarget(at))
	if err != nil {
		return nil, err
	}
	var commits []string
	if run.Branch == branch {
		commits = append(commits, run.Cause.Commit)
	}
	if at.Env.InCI() { // a job may also be started by hand
		t, _, err := c.unapplied(ctx, site, at)
		if err != nil {
			return nil, err
		}
		commits = append(commits, t.Commit)
	}
	var out []revocation
	for _, commit := range slices.DeleteFunc(commits, func(sha string) bool { return sha == "" }) {
		lines, err := greenLines(snap, at, commit)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, gateOf(at.Member, l.Op, l.Gate, at.Env.Name))
		}
	}
	return out, nil
}

// evidence returns the files to store with an approval, and the sources that it binds.
// The server has no plan of a CI job: an apply job stored its own, and a plan job cannot.
func (g gateAt) evidence(snap *ledger.Snapshot, named string) (files []ledger.File, sources string, err error) {
	if !g.policy.Env.InCI() {
		return usecase.ApprovalFiles(g.prefix, g.document, g.shown)
	}
	act := gate.Act{Op: g.report.Op, Gate: g.report.Gate, Env: g.policy.Env.Name}
	_, sources, err = gating.WaitingFor(snap, g.prefix, gate.Approval{Act: act, Digest: g.report.Digest, Sources: named})
	return nil, cmp.Or(sources, g.report.Sources), err
}

// requestJobs asks for one more run of each unfinished apply in CI, and reports whether there was any.
func (c *Commander) requestJobs(ctx context.Context, site *usecase.Site, branch string, comment forges.Comment) (requested bool, err error) {
	places, err := c.placesOf(ctx, site, branch)
	for _, at := range inCI(places) {
		_, found, err := c.unapplied(ctx, site, at)
		if found {
			requested, err = true, savePost(ctx, c.Poster.Posts, site.Repo, ciRequestTarget(at), comment.URL)
		}
		if err != nil {
			return false, err
		}
	}
	if !requested {
		return false, err
	}
	return true, c.Next.Raise(ctx, site.Repo, BranchOf(branch))
}

// onlyOnServer runs a command that cannot act on CI jobs, and says what to do for those.
func (c *Commander) onlyOnServer(ctx context.Context, site *usecase.Site, branch string, kind note.Kind, run func() (answer, error)) (answer, error) {
	places, err := c.placesOf(ctx, site, branch)
	if err != nil {
		return answer{}, err
	}
	var names []string
	for _, at := range inCI(places) {
		names = append(names, at.Env.Name)
	}
	if len(names) == 0 {
		return run()
	}
	skipped := refusal(kind, note.Refused{Names: slices.Compact(names)})
	if len(onServer(places)) == 0 {
		return skipped, nil
	}
	a, err := run()
	a.reply += "\n" + note.Refusal(*skipped.refused)
	return a, err
}
