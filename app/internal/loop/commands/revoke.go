package commands

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// revoke voids every approval at the gates that a command is about, whether or not a plan waits.
// The gates are also looked up in the ledger, because the declaration may name others by now.
func (q *request) revoke(ctx context.Context) (answer, error) {
	snap, err := q.client.Snapshot(ctx)
	var ofApplies, ofPull, ofRepairs []approving.Revocation
	if err == nil && !q.aboutPull() {
		ofApplies, err = q.applyRevocations(ctx, snap)
	}
	if err == nil && q.change.Number > 0 {
		ofPull, err = q.pullRevocations(ctx, snap)
	}
	if err == nil {
		ofRepairs, err = q.repairRevocations(ctx)
	}
	acts := q.selected(slices.Concat(ofApplies, ofPull, ofRepairs))
	if err == nil && len(acts) == 0 && q.cmd.Op != "" && !q.aboutPull() {
		acts, err = q.unappliedRevocations(ctx)
	}
	switch {
	case err != nil:
		return answer{}, err
	case len(acts) == 0 && q.cmd.Op != "":
		return refusal(note.NoSuchGate, note.Refused{}), nil
	case len(acts) == 0:
		return refusal(note.NothingWaits, note.Refused{}), nil
	}
	acts = slices.DeleteFunc(acts, func(r approving.Revocation) bool { return !q.Job.Owns(r.Env, project.MemberOfPrefix(r.Prefix)) })
	if len(acts) == 0 {
		return answer{elsewhere: true}, nil
	}
	a := answer{rule: "revocation"}
	if q.comment.Ref.Kind == engine.Review {
		a.reply = note.TakenBack(acts[0].Op, acts[0].Gate)
	}
	if err := repository.Pushed(approving.Revoke(ctx, q.Stage, q.client, acts...)); err != nil {
		return a, err
	}
	return a, q.raiseAffected(ctx)
}

// selected returns the revocations that the command asks for, each once.
func (q *request) selected(all []approving.Revocation) (acts []approving.Revocation) {
	for _, r := range all {
		if q.pull().Revokes(report.Line{Op: q.cmd.Op, Gate: q.cmd.Gate}, report.Line{Op: r.Op, Gate: r.Gate}) && !slices.Contains(acts, r) {
			acts = append(acts, r)
		}
	}
	return acts
}

// unappliedRevocations finds a named gate that no run waits at, such as that of a hotfix or of an earlier commit.
func (q *request) unappliedRevocations(ctx context.Context) ([]approving.Revocation, error) {
	var all []approving.Revocation
	for _, at := range q.OfServer(q.places) {
		t, _, err := q.UnappliedTarget(ctx, q.client, at)
		if err != nil {
			return nil, err
		}
		here, err := q.greenRevocations(ctx, at, applying.Range(t))
		if err != nil {
			return nil, err
		}
		all = append(all, here...)
	}
	return q.selected(all), nil
}

func (q *request) revocation(member, op, gateName, env string) approving.Revocation {
	return approving.Revocation{Prefix: project.LedgerPrefix(member), Act: q.act(op, gateName, env)}
}

// pullRevocations are at the pull request's gates: planned, declared, or approved on the ledger.
func (q *request) pullRevocations(ctx context.Context, snap *ledger.Snapshot) (out []approving.Revocation, err error) {
	plans, err := q.storedPlans(ctx)
	for _, p := range plans {
		if !p.Report.Digest.IsZero() {
			out = append(out, q.revocation(p.Member, p.Report.Op, p.Report.Gate, p.Env))
		}
	}
	for _, at := range q.places {
		out = append(out, q.revocation(at.Member, project.OpPull(q.change.Number, at.Member), at.Env.Gate, at.Env.Name))
	}
	members, listErr := ledgerDirs(snap, "_members")
	for _, member := range append(members, "") {
		lines, err := gather.GateLines(ctx, q.client, member, project.OpPull(q.change.Number, member))
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.IsResolution() {
				out = append(out, q.revocation(member, l.Op, l.Gate, l.Environment))
			}
		}
	}
	return out, errors.Join(err, listErr)
}

// applyRevocations are at the gates of the branch's newest applies, in each place that is declared or has records.
func (q *request) applyRevocations(ctx context.Context, snap *ledger.Snapshot) (out []approving.Revocation, err error) {
	places := slices.Clone(q.places)
	members, err := ledgerDirs(snap, "_members")
	for _, member := range append(members, "") {
		envs, listErr := ledgerDirs(snap, project.LedgerPrefix(member)+"_merges")
		for _, env := range envs {
			places = append(places, place{Env: project.Env{Name: env}, Member: member})
		}
		err = errors.Join(err, listErr)
	}
	for i, at := range places {
		ofJobs, jobsErr := q.jobRevocations(ctx, at, i < len(q.places))
		ofRun, runErr := q.runRevocations(ctx, at)
		out = slices.Concat(out, ofJobs, ofRun)
		err = errors.Join(err, jobsErr, runErr)
	}
	return out, err
}

// runRevocations are at the gates that the newest stored run, or one that is running, waits at or has passed.
func (q *request) runRevocations(ctx context.Context, at place) (out []approving.Revocation, err error) {
	run, found, err := q.Store.NewestRun(ctx, q.client.Repo, at.Env.Name, at.Member)
	if err != nil || !found || run.Apply.Branch != q.branch {
		return nil, err
	}
	running, err := q.Store.Running(ctx, q.client.Repo, at.Env.Name, at.Member)
	others := slices.DeleteFunc(running, func(other hosting.Run) bool { return other.ID == run.ID })
	for _, a := range hosting.Applies(append([]hosting.Run{run}, others...)) {
		for _, g := range slices.Backward(applying.ClosedGates(a)) {
			out = append(out, q.revocation(at.Member, g.Op, g.Name, at.Env.Name))
		}
		for _, g := range applying.Gates(a) {
			if g.State == gates.Open && g.Kind != gates.Root { // Earlier has the gates that roots rely on
				out = append(out, q.revocation(at.Member, g.Op, g.Name, at.Env.Name))
			}
		}
		for _, g := range a.Earlier {
			if _, _, ofPull := project.PullOf(g.Op); !ofPull { // that would mark another pull request as revoked
				out = append(out, q.revocation(at.Member, g.Op, g.Gate, at.Env.Name))
			}
		}
	}
	return out, err
}

// jobRevocations are at the gates of the unapplied commits, and of the one that a job was last started for.
func (q *request) jobRevocations(ctx context.Context, at place, declared bool) ([]approving.Revocation, error) {
	run, err := posting.Load[gather.Dispatched](ctx, q.Poster.Posts, q.client.Repo, gather.DispatchTarget(at))
	var commits []string
	if run.Branch == q.branch && run.Cause.Commit != "" {
		commits = append(commits, run.Cause.Commit)
	}
	if err == nil && declared && q.ByJob(at) {
		var t applying.Target
		t, _, err = q.UnappliedTarget(ctx, q.client, at)
		commits = append(commits, applying.Range(t)...)
	}
	out, linesErr := q.greenRevocations(ctx, at, commits)
	return out, errors.Join(err, linesErr)
}

// greenRevocations are at the gates that the ledger has for some commits.
func (q *request) greenRevocations(ctx context.Context, at place, commits []string) (out []approving.Revocation, _ error) {
	for _, commit := range commits {
		lines, err := gather.GreenLines(ctx, q.client, at, commit)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, q.revocation(at.Member, l.Op, l.Gate, at.Env.Name))
		}
	}
	return out, nil
}

func ledgerDirs(snap *ledger.Snapshot, dir string) (names []string, err error) {
	entries, err := snap.List(dir)
	for _, entry := range entries {
		if name, isDir := strings.CutSuffix(entry, "/"); isDir {
			names = append(names, name)
		}
	}
	return names, err
}
