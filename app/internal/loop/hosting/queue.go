package hosting

import (
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
)

// CancelFilter selects the plans of a pull request or, without a Number, applies.
type CancelFilter struct {
	Number      int
	Branch, Env string    // of applies; empty matches all
	Before      time.Time // only jobs queued earlier; zero matches all
	Project     *string   // the project of applies; nil matches all
	Run         int64     // the stored run of one apply; zero matches all
}

// PlanRequest is a head to plan, as long as it is the head of its pull request.
type PlanRequest struct {
	Number           int
	Head, BaseBranch string
	Again            bool  // plan even if a plan is stored
	Replaces         int64 // the ID of an outdated plan
}

// IsSatisfied reports whether the stored plans make planning unnecessary.
func IsSatisfied(p PlanRequest, stored []Plan) bool {
	return len(stored) > 0 && !p.Again && !slices.ContainsFunc(stored, func(s Plan) bool { return p.Replaces != 0 && s.ID == p.Replaces })
}

// Queue is everything that the loop asks of a server's jobs. A host without jobs has NoQueue.
type Queue interface {
	Scheduler
	Requests
	Raiser
	Canceller
	Pools
	UnreadEditor
	Announcer
}

// Scheduler queues the jobs that reconciliation finds due. Queueing a job that is already queued does nothing.
type Scheduler interface {
	QueuePlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	// QueueReplan plans a head again, after all other plans. It does nothing once the plan with the given ID is replaced.
	QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error
	QueueRecord(ctx context.Context, repo engine.Repo, branch, tip string) error
	// QueueTick queues the job that reads the checks of a branch's commits, and tags the green ones.
	QueueTick(ctx context.Context, repo engine.Repo, branch string) error
	QueueApply(ctx context.Context, repo engine.Repo, branch, env, projectName, commit string) error
	// QueueBeside is QueueApply for an apply that does not wait for the running ones. newest is the ID of the newest run.
	QueueBeside(ctx context.Context, repo engine.Repo, branch, env, projectName, commit string, newest int64) error
	// IsApplying reports whether an apply job of an environment and project is running. Such a job wakes its branch
	// when it ends.
	IsApplying(ctx context.Context, repo engine.Repo, env, projectName string) (bool, error)
}

// Requests queues the jobs that a user asks for, even if they have run before.
type Requests interface {
	RequestPlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	// RequestApply resumes every stopped root of an environment and project.
	RequestApply(ctx context.Context, repo engine.Repo, branch, env, projectName string) error
	// RequestRoots is RequestApply that resumes only some roots, which may be none.
	RequestRoots(ctx context.Context, repo engine.Repo, branch, env, projectName string, roots []string) error
	RequestDrift(ctx context.Context, repo engine.Repo, env, projectName string) error
	// RetrySetAside starts the jobs that were postponed because the server crashed while they ran, and returns their number.
	RetrySetAside(ctx context.Context, repo engine.Repo) (int, error)
}

// Raiser queues reconciliations. To raise a subject is to say that a fact about it may have changed.
type Raiser interface {
	// Raise queues the reconciliation of a pull request, branch or commit, even if one is already running.
	Raise(ctx context.Context, repo engine.Repo, s Subject) error
	// RaisePulls queues the reconciliation of each unfinished pull request for which wanted is true.
	RaisePulls(ctx context.Context, repo engine.Repo, wanted func(number int) (bool, error)) error
	// Revisit makes the next sweep reconcile everything that is open in a repository, even if it has not changed.
	Revisit(repo engine.Repo)
}

// Canceller cancels queued and running jobs.
type Canceller interface {
	// Cancel requests the cancellation and describes each job, such as "plan of #7".
	Cancel(ctx context.Context, repo engine.Repo, which CancelFilter, by string) ([]string, error)
	// CancelSuperseded cancels the plans that an open or closed pull request no longer needs.
	CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error
}

// Announcer sends notifications to the operator's channels.
type Announcer interface {
	// AnnounceRecorded announces the roots that the run with a token has applied, unless it has done so before.
	AnnounceRecorded(ctx context.Context, repo engine.Repo, projectName, token string, changes record.Changes) error
	// AnnounceStall announces a merged pull request that is not applied, for no known reason.
	AnnounceStall(ctx context.Context, repo engine.Repo, number int, commit, env, projectName string) error
}

// SubjectKind is the kind of a Subject.
type SubjectKind string

// The kinds of subject.
const (
	PullSubject   SubjectKind = "pull"
	BranchSubject SubjectKind = "branch"
	QueueSubject  SubjectKind = "queue"
)

// Subject is a pull request, a branch or a merge queue's commit.
type Subject struct {
	Kind SubjectKind
	Name string
}

// PullOf returns the subject of a pull request.
func PullOf(number int) Subject { return Subject{Kind: PullSubject, Name: strconv.Itoa(number)} }

// BranchOf returns the subject of a branch.
func BranchOf(branch string) Subject { return Subject{Kind: BranchSubject, Name: branch} }

// QueueOf returns the subject of a merge queue's commit.
func QueueOf(sha string) Subject { return Subject{Kind: QueueSubject, Name: sha} }

// NewsFact stores a random value that changes with each new fact about a branch. Merged pull requests
// compare it to know that their state is outdated.
func NewsFact(branch string) Fact[Text] {
	return NewFact[Text]("news", branch)
}

// Wake has a branch reconciled after a fact about it was stored. That in turn reconciles the merged pull requests which wait
// on the branch.
func (h *Host) Wake(ctx context.Context, repo engine.Repo, branch string) error {
	if err := NewsFact(branch).Save(ctx, h.Facts, repo, Text(rand.Text())); err != nil {
		return err
	}
	return h.Queue.Raise(ctx, repo, BranchOf(branch))
}
