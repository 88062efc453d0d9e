package commands

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// revoke voids every approval at the gates that a command is about, whether or not a plan waits.
// The gates are also looked up in the ledger, because the declaration may name others by now.
func (q *request) revoke(ctx context.Context) (answer, error) {
	find := &revocationFinder{Handler: q.Handler, client: q.client, change: q.change, branch: q.branch, places: q.places, act: q.act}
	snap, err := q.client.Snapshot(ctx)
	var ofApplies, ofPull, ofRepairs []approving.Revocation
	if err == nil && !q.aboutPull() {
		ofApplies, err = find.applyRevocations(ctx, snap)
	}
	if err == nil && q.change.Number > 0 {
		ofPull, err = find.pullRevocations(ctx, snap)
	}
	if err == nil {
		ofRepairs, err = find.repairRevocations(ctx, q.cmd.Op)
	}
	acts := q.selected(slices.Concat(ofApplies, ofPull, ofRepairs))
	if err == nil && len(acts) == 0 && q.cmd.Op != "" && !q.aboutPull() {
		acts, err = find.unappliedRevocations(ctx)
		acts = q.selected(acts)
	}
	switch {
	case err != nil:
		return answer{}, err
	case len(acts) == 0 && q.cmd.Op != "":
		return refusal(note.NoSuchGate, note.Refused{}), nil
	case len(acts) == 0:
		return refusal(note.NothingWaits, note.Refused{}), nil
	}
	acts = slices.DeleteFunc(acts, func(r approving.Revocation) bool { return !q.Job.Owns(r.Env, project.ProjectOfPrefix(r.Prefix)) })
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

// revocationFinder lists a revocation for each gate that a revoke command could be about.
type revocationFinder struct {
	Handler

	client *repository.Client
	change engine.Change // zero on a commit
	branch string
	places []place
	// act says who revokes at a gate, and when.
	act func(op, gateName, env string) gate.Act
}

// unappliedRevocations finds a named gate that no run waits at, such as that of a hotfix or of an earlier commit.
func (f *revocationFinder) unappliedRevocations(ctx context.Context) ([]approving.Revocation, error) {
	var all []approving.Revocation
	for _, at := range f.OfServer(f.places) {
		t, _, err := f.UnappliedTarget(ctx, f.client, at)
		if err != nil {
			return nil, err
		}
		here, err := f.greenRevocations(ctx, at, applying.Range(t))
		if err != nil {
			return nil, err
		}
		all = append(all, here...)
	}
	return all, nil
}

func (f *revocationFinder) revocation(projectName, op, gateName, env string) approving.Revocation {
	return approving.Revocation{Prefix: project.LedgerPrefix(projectName), Act: f.act(op, gateName, env)}
}

// pullRevocations returns the revocations for the pull request's own gates, whether they have a plan, are only declared,
// or have an approval on the ledger.
func (f *revocationFinder) pullRevocations(ctx context.Context, snap *ledger.Snapshot) (out []approving.Revocation, err error) {
	plans, err := f.Store.Planned(ctx, f.client.Repo, f.change.Number, f.change.Head, f.branch)
	for _, p := range plans {
		if !p.Report.Digest.IsZero() {
			out = append(out, f.revocation(p.Project, p.Report.Op, p.Report.Gate, p.Env))
		}
	}
	for _, at := range f.places {
		out = append(out, f.revocation(at.Project, project.OpPull(f.change.Number, at.Project), at.Env.Gate, at.Env.Name))
	}
	projectNames, listErr := ledgerDirs(snap, "_members")
	for _, projectName := range append(projectNames, "") {
		lines, err := gather.GateLines(ctx, f.client, projectName, project.OpPull(f.change.Number, projectName))
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.IsResolution() {
				out = append(out, f.revocation(projectName, l.Op, l.Gate, l.Environment))
			}
		}
	}
	return out, errors.Join(err, listErr)
}

// applyRevocations returns the revocations for the branch's newest applies, in each environment and project that is
// declared or has records.
func (f *revocationFinder) applyRevocations(ctx context.Context, snap *ledger.Snapshot) (out []approving.Revocation, err error) {
	places := slices.Clone(f.places)
	projectNames, err := ledgerDirs(snap, "_members")
	for _, projectName := range append(projectNames, "") {
		envs, listErr := ledgerDirs(snap, project.LedgerPrefix(projectName)+"_merges")
		for _, env := range envs {
			places = append(places, place{Env: project.Env{Name: env}, Project: projectName})
		}
		err = errors.Join(err, listErr)
	}
	for i, at := range places {
		ofJobs, jobsErr := f.jobRevocations(ctx, at, i < len(f.places))
		ofRun, runErr := f.runRevocations(ctx, at)
		out = slices.Concat(out, ofJobs, ofRun)
		err = errors.Join(err, jobsErr, runErr)
	}
	return out, err
}

// runRevocations returns the revocations for the gates that the newest run, or a running one, waits at or has passed.
func (f *revocationFinder) runRevocations(ctx context.Context, at place) (out []approving.Revocation, err error) {
	run, found, err := f.Store.NewestRun(ctx, f.client.Repo, at.Env.Name, at.Project)
	if err != nil || !found || run.Apply.Branch != f.branch {
		return nil, err
	}
	running, err := f.Store.Running(ctx, f.client.Repo, at.Env.Name, at.Project)
	others := slices.DeleteFunc(running, func(other hosting.Run) bool { return other.ID == run.ID })
	for _, a := range hosting.Applies(append([]hosting.Run{run}, others...)) {
		for _, g := range slices.Backward(applying.ClosedGates(a)) {
			out = append(out, f.revocation(at.Project, g.Op, g.Name, at.Env.Name))
		}
		for _, g := range applying.Gates(a) {
			if g.State == applygates.Open && g.Kind != applygates.Root { // the gates of single roots are in a.Earlier
				out = append(out, f.revocation(at.Project, g.Op, g.Name, at.Env.Name))
			}
		}
		for _, g := range a.Earlier {
			if _, _, ofPull := project.PullOf(g.Op); !ofPull { // never revoke another pull request's approval
				out = append(out, f.revocation(at.Project, g.Op, g.Gate, at.Env.Name))
			}
		}
	}
	return out, err
}

// jobRevocations returns the revocations for the commits that CI jobs have yet to apply, and for the commit of the last
// job.
func (f *revocationFinder) jobRevocations(ctx context.Context, at place, declared bool) ([]approving.Revocation, error) {
	run, err := gather.DispatchFact(at).Load(ctx, f.Facts, f.client.Repo)
	var commits []string
	if run.Branch == f.branch && run.Cause.Commit != "" {
		commits = append(commits, run.Cause.Commit)
	}
	if err == nil && declared && f.ByJob(at) {
		var t applying.Target
		t, _, err = f.UnappliedTarget(ctx, f.client, at)
		commits = append(commits, applying.Range(t)...)
	}
	out, linesErr := f.greenRevocations(ctx, at, commits)
	return out, errors.Join(err, linesErr)
}

// greenRevocations returns the revocations for every gate that the ledger has for some commits.
func (f *revocationFinder) greenRevocations(ctx context.Context, at place, commits []string) (out []approving.Revocation, _ error) {
	for _, commit := range commits {
		lines, err := gather.GreenLines(ctx, f.client, at, commit)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, f.revocation(at.Project, l.Op, l.Gate, at.Env.Name))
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

// repairRevocations returns the revocations for the repair that a command names, and for the repairs that were requested
// on its pull request.
func (f *revocationFinder) repairRevocations(ctx context.Context, namedOp string) (out []approving.Revocation, _ error) {
	var ops []string
	if project.RepairOf(namedOp) > 0 {
		ops = append(ops, namedOp)
	}
	for _, at := range f.places {
		open, err := openRepairs(ctx, f.client, at.Project, at.Env.Name)
		if err != nil {
			return nil, err
		}
		for _, r := range open {
			if r.PR == f.change.Number {
				ops = append(ops, project.OpRepair(r.Number, at.Project))
			}
		}
	}
	for _, op := range ops {
		lines, err := gather.GateLines(ctx, f.client, project.ProjectOfOp(op), op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, f.revocation(project.ProjectOfOp(op), op, l.Gate, l.Environment))
		}
	}
	return out, nil
}
