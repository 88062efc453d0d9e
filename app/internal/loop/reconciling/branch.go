package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Branch queues a branch's next jobs: recording its merges, tagging its green commits, and applying
// the newest one. open reports whether the sweep should reconcile it again.
func (r *Reconciler) Branch(ctx context.Context, client *repository.Client, branch string) (open bool, err error) {
	tip, err := client.TipOf(ctx, branch)
	if errors.Is(err, repository.ErrGone) {
		return false, errors.Join(r.wakePulls(ctx, client, branch, "", nil), releaseClaims(ctx, client, branch))
	} else if err != nil {
		return true, err
	}
	b, err := client.BoundAt(ctx, tip)
	var places []place
	if err == nil {
		places = b.Places(branch, r.DefaultEnv)
	}
	// Reconcile the pull requests first, because people are waiting for them.
	wakeErr := r.wakePulls(ctx, client, branch, tip, places)
	var storeErr error
	if err == nil {
		storeErr = gather.StoreFreezes(ctx, r.Facts, client, branch, places)
	}
	open, err = r.advance(ctx, client, branch, tip, b, err)
	return open, errors.Join(wakeErr, storeErr, err)
}

// advance queues the jobs of a branch that exists. err is that of reading its declaration.
func (r *Reconciler) advance(ctx context.Context, client *repository.Client, branch, tip string, b repository.Bound, err error) (open bool, _ error) {
	switch problem := repository.ForUser(err); {
	case problem != nil && branch != client.DefaultBranch:
		return false, nil // without a valid declaration, the branch may not be chant's
	case errors.Is(problem, project.ErrNoDeclaration): // a pull request that adds the declaration may need a new plan
		return false, r.raiseOpenPulls(ctx, client, nil, branch, tip, nil)
	case problem != nil:
		return true, r.write().SetStatuses(ctx, client, tip, repository.Undeclared().Places("", r.DefaultEnv), pullview.Status{Stage: project.StageApply, State: note.Failure, Description: gather.InvalidDescription(problem)})
	case err != nil:
		return true, err
	}
	places := b.Places(branch, r.DefaultEnv)
	if len(places) == 0 {
		return false, releaseClaims(ctx, client, branch)
	}
	snap, err := claim(ctx, client, branch, places)
	if trouble := pullview.LedgerTrouble(err); trouble != "" {
		return true, errors.Join(err, r.saveTrouble(ctx, client, branch, tip), r.write().SetStatuses(ctx, client, tip, r.OfServer(places), pullview.WaitStatus(mergestatus.WaitForLedger(trouble))))
	} else if err != nil {
		return true, err
	}
	due, begun, err := r.queueRecord(ctx, client, snap, b, branch, tip)
	if err == nil {
		err = errors.Join(r.write().ResetLanded(ctx, client, due), r.showFailedRecords(ctx, client, snap, tip, r.OfServer(places)))
	}
	if err != nil || b.Green == nil || b.Green.Branch != branch {
		return true, err
	}
	// Tag nothing before the first recording. It starts after the newest green commit, so it would miss merges.
	if begun && (b.Bot == nil || b.Bot.Tick) {
		if err := r.Queue.QueueTick(ctx, client.Repo, branch); err != nil {
			return true, err
		}
	}
	return true, errors.Join(r.storePushes(ctx, client, snap, b, branch, tip), r.queueApplies(ctx, client, r.OfServer(places), due), r.CI().DispatchApplies(ctx, client, tip, r.OfJobs(places)))
}

// queueRecord returns the commits that are still to be recorded, by environment. begun is false
// if that includes an environment's first recording.
func (r *Reconciler) queueRecord(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, b repository.Bound, branch, tip string) (due map[string][]git.Commit, begun bool, err error) {
	due = map[string][]git.Commit{}
	begun = true
	var behind []project.Env
	for _, env := range slices.DeleteFunc(b.EnvsOf(branch, r.DefaultEnv), project.Env.InCI) {
		commits, err := recording.RecordInput{Client: client, Branch: branch, Tip: tip}.Unrecorded(ctx, b, env)
		if len(commits) > 0 {
			behind = append(behind, env)
			due[env.Name] = commits
			if begun {
				begun, err = recording.Begun(snap, b, env)
			}
		}
		if err != nil {
			return nil, false, err
		}
	}
	if len(due) > 0 {
		return due, begun, r.queueDueRecords(ctx, client, b, branch, tip, behind)
	}
	places := b.Places(branch, r.DefaultEnv)
	retried := ""
	if slices.ContainsFunc(places, func(at place) bool { return recording.IsProvisional(snap, at, tip) }) {
		retried = tip
	}
	return due, true, errors.Join(r.endTrouble(ctx, client, branch, retried), r.raiseOpenPulls(ctx, client, snap, branch, tip, places))
}

// shownRecords is how many commits of a branch are checked for a record without a plan.
const shownRecords = 10

// showFailedRecords sets a failed status on each recent commit that was recorded without a plan, unless an apply includes
// it.
func (r *Reconciler) showFailedRecords(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, tip string, places []place) error {
	for _, at := range places {
		line, err := hosting.MainlineAt(client, snap, at).Walk(ctx, tip, git.Walk{Max: shownRecords})
		if err != nil {
			return err
		}
		for _, c := range line {
			m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, c.SHA)
			// The method Unplanned sets the status of a tip whose plan is still being retried.
			if m != nil && m.Status == string(report.PlanFailed) && (c.SHA != tip || !recording.IsProvisional(snap, at, tip)) {
				var inRun bool
				_, inRun, err = r.Store.RunCarrying(ctx, client.Repo, at.Env.Name, at.Project, c.SHA)
				if err == nil && !inRun {
					err = r.write().SetStatus(ctx, client, c.SHA, at, pullview.Status{Stage: project.StageApply, State: note.Failure, Description: mergestatus.PlanFailedSummary(*m)}, "")
				}
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// StageFailed shows on a commit that a stage will be retried after an internal error.
func (r *Reconciler) StageFailed(ctx context.Context, client *repository.Client, sha, branch, stageName, reference string) error {
	s := pullview.Status{Stage: stageName, State: note.Failure, Description: fmt.Sprintf("%s cannot run: internal error, ref %s; retrying", stageName, reference)}
	if stageName == gather.StageRecord {
		s.Stage = project.StageApply
		if err := r.saveTrouble(ctx, client, branch, sha); err != nil {
			return err
		}
	}
	return r.setBranchStatuses(ctx, client, sha, branch, s)
}

// CredentialsFailed shows on a commit that its apply cannot log in.
func (r *Reconciler) CredentialsFailed(ctx context.Context, client *repository.Client, sha, branch, reference string) error {
	description := "the server could not load the apply credentials; its operator finds the cause in the log (" + reference + "); retrying"
	return r.setBranchStatuses(ctx, client, sha, branch, pullview.Status{Stage: project.StageApply, State: note.Failure, Description: description})
}

// Unplanned shows on the newest merge why it failed to plan, and until when it is tried again.
func (r *Reconciler) Unplanned(ctx context.Context, client *repository.Client, branch string, u *recording.Unplanned, until time.Time) error {
	failed, err := r.unplannedPlaces(ctx, client, branch, u.Commit)
	if err != nil || len(failed) == 0 {
		return err
	}
	if err := r.endTrouble(ctx, client, branch, u.Commit); err != nil {
		return err
	}
	if err := r.saveTrouble(ctx, client, branch, u.Commit); err != nil {
		return err
	}
	description := note.WithHint("plan failed: "+u.Message, "retrying until "+until.UTC().Format("15:04")+" UTC")
	return r.write().SetStatuses(ctx, client, u.Commit, failed, pullview.Status{Stage: project.StageApply, State: note.Failure, Description: description})
}

// unplannedPlaces returns the environments and projects where a branch's tip failed to plan, unless a run has set its
// status.
func (r *Reconciler) unplannedPlaces(ctx context.Context, client *repository.Client, branch, commit string) (failed []place, _ error) {
	b, tip, err := client.BoundNow(ctx, branch)
	if err != nil || tip != commit {
		return nil, hosting.UnlessGone(err)
	}
	snap, err := client.Ledger.Snapshot(ctx) // the client's snapshot may be older than the record
	if err != nil {
		return nil, err
	}
	for _, at := range r.OfServer(b.Places(branch, r.DefaultEnv)) {
		_, inRun, err := r.Store.RunCarrying(ctx, client.Repo, at.Env.Name, at.Project, commit)
		if err != nil {
			return nil, err
		}
		if !inRun && recording.IsProvisional(snap, at, commit) {
			failed = append(failed, at)
		}
	}
	return failed, nil
}

// setBranchStatuses sets a status in each environment and project of a branch that the server runs.
func (r *Reconciler) setBranchStatuses(ctx context.Context, client *repository.Client, sha, branch string, s pullview.Status) error {
	_, places, err := r.PlacesOf(ctx, client, branch)
	return errors.Join(err, r.write().SetStatuses(ctx, client, sha, r.OfServer(places), s))
}

func stoppedAtFact(branch string) hosting.Fact[hosting.Text] {
	return hosting.NewFact[hosting.Text]("trouble", branch)
}

// saveTrouble stores the commit whose status says that recording has stopped, so that endTrouble can replace that status
// later.
func (r *Reconciler) saveTrouble(ctx context.Context, client *repository.Client, branch, sha string) error {
	return stoppedAtFact(branch).Save(ctx, r.Facts, client.Repo, hosting.Text(sha))
}

// endTrouble replaces the status that says recording has stopped, unless it is still stopped at the same commit.
func (r *Reconciler) endTrouble(ctx context.Context, client *repository.Client, branch, stoppedAt string) error {
	last, err := stoppedAtFact(branch).Load(ctx, r.Facts, client.Repo)
	if err != nil || last == "" || string(last) == stoppedAt {
		return err
	}
	_, places, err := r.PlacesOf(ctx, client, branch)
	if err != nil {
		return err
	}
	if err := r.showResumed(ctx, client, string(last), r.OfServer(places), "recording has resumed"); err != nil {
		return err
	}
	return r.saveTrouble(ctx, client, branch, "")
}

// queueDueRecords queues the recording of the environments that have commits without a record.
func (r *Reconciler) queueDueRecords(ctx context.Context, client *repository.Client, b repository.Bound, branch, tip string, due []project.Env) error {
	var first []string
	var err error
	if r.Queue.ByEnv() {
		first, err = recording.FirstToRecord(ctx, recording.RecordInput{Client: client, Branch: branch, Tip: tip}, b, due)
	}
	if err != nil {
		return err
	}
	return r.QueueRecords(ctx, client.Repo, branch, tip, first...)
}
