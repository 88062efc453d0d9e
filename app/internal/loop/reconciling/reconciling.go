// Package reconciling is the pull request loop of every host. It reads the forge, git and the stored
// plans, lets engine/reconcile decide, and writes notes, statuses and replies. Running it twice
// changes nothing the second time.
package reconciling

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// Reconciler reconciles pull requests and branches, and runs comment commands. Hosts differ in
// where plans are stored and how jobs start: a server has a Store and a Queue, and a CI job or
// poller has a Job and reads plans from notes and the ledger.
type Reconciler struct {
	*stage.Stage

	Store    Store
	Queue    Queue
	Requests Requests
	Job      *Job
	Poster   *posting.Poster
	// Audit records decisions. It may be nil.
	Audit Audit
	// Pages is the address of the server's pages, or "".
	Pages string
	// SignIn has the forges whose users can sign in to the pages.
	SignIn []engine.Instance
	// NotIsolated adds a warning to every note.
	NotIsolated bool
	Cache       *Cache

	env string // see In
}

// Plan is a stored plan of a pull request.
type Plan struct {
	recording.StoredPlan

	ID        int64
	Env       string
	Member    string
	Head      string
	BaseTip   string
	Report    report.Report
	PlannedAt time.Time
	// TrustChanged reports that the head changes settings that count only after the merge.
	TrustChanged bool
	// NothingDue reports that every member is planned and has nothing to apply.
	NothingDue bool
	// Upstream are the members outside the plan that it depends on.
	Upstream []string
}

func (p Plan) question(client *repository.Client, change engine.Change, policy gating.Policy, who *repository.Approvers) recording.PullQuestion {
	return recording.PullQuestion{Site: client, Policy: policy, Member: p.Member, Number: change.Number, Plan: p.StoredPlan, Who: who}
}

// Store reads a server's plans and runs.
type Store interface {
	recording.PullPlans
	// Planned lists the newest plan of each environment and project for a head.
	Planned(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) ([]Plan, error)
	// Earlier lists the plans that the current one replaced, newest first.
	Earlier(ctx context.Context, repo engine.Repo, number int, env, member string, current digest.Digest) ([]Plan, error)
	// NewestRun returns the newest apply of an environment and project.
	NewestRun(ctx context.Context, repo engine.Repo, env, member string) (Run, bool, error)
	// RunCarrying returns the newest apply that includes a merge commit.
	RunCarrying(ctx context.Context, repo engine.Repo, env, member, merge string) (Run, bool, error)
	// PlanRequested reports whether a person has asked for a plan of a head.
	PlanRequested(ctx context.Context, repo engine.Repo, number int, head string) (bool, error)
	// Generation counts how often a subject was raised.
	Generation(ctx context.Context, repo engine.Repo, s Subject) (int64, error)
}

// Queue starts a server's jobs. Queueing a job that is already queued does nothing.
type Queue interface {
	QueuePlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	QueueRecord(ctx context.Context, repo engine.Repo, branch, tip string) error
	QueueTick(ctx context.Context, repo engine.Repo, branch string) error
	QueueApply(ctx context.Context, repo engine.Repo, branch, env, member, commit string) error
	// Raise queues the reconciliation of a subject.
	Raise(ctx context.Context, repo engine.Repo, s Subject) error
}

// Requests queues the plans and applies that a person asks for, even if they have run before.
type Requests interface {
	RequestPlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	RequestApply(ctx context.Context, repo engine.Repo, branch, env, member string) error
}

// AuditRow is one decision.
type AuditRow struct {
	Actor, Delivery, Action string
	Digest                  digest.Digest
	Rule, Result, Detail    string
}

// Audit stores decisions.
type Audit interface {
	Audit(ctx context.Context, repo engine.Repo, row AuditRow) error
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

// raise does nothing in a job, which reconciles before it exits.
func (r *Reconciler) raise(ctx context.Context, repo engine.Repo, subjects ...Subject) (err error) {
	for i := 0; i < len(subjects) && r.Job == nil && err == nil; i++ {
		err = r.Queue.Raise(ctx, repo, subjects[i])
	}
	return err
}

// place is an environment and project.
type place = repository.StatusPlace

// stored returns the places whose plans and runs are in the Store.
func (r *Reconciler) stored(places []place) []place {
	return slices.DeleteFunc(slices.Clone(places), func(at place) bool { return r.byJob(at) || r.env != "" && at.Env.Name != r.env })
}

// ofJobs returns the other places, whose plans are in notes and on the ledger.
func (r *Reconciler) ofJobs(places []place) []place {
	return slices.DeleteFunc(slices.Clone(places), func(at place) bool { return !r.byJob(at) })
}

func (r *Reconciler) byJob(at place) bool { return r.Job != nil || at.Env.InCI() }

// placesOf returns the declaration and the places at a branch's tip. A deleted branch has no places.
func (r *Reconciler) placesOf(ctx context.Context, client *repository.Client, branch string) (repository.Bound, []place, error) {
	b, _, err := client.BoundNow(ctx, branch)
	if err != nil {
		return repository.Undeclared(), nil, unlessGone(err)
	}
	places := b.Places(branch, r.DefaultEnv)
	if r.Job != nil {
		places, err = r.Job.adjust(places)
	}
	return b, places, err
}

func unlessGone(err error) error {
	if errors.Is(err, repository.ErrGone) {
		return nil
	}
	return err
}

// together runs reads concurrently. Forges want writes one at a time.
func together(reads ...func() error) error {
	errs := make([]error, len(reads))
	var all sync.WaitGroup
	for i, read := range reads {
		all.Go(func() { _, errs[i] = parallel.Catch(func() (struct{}, error) { return struct{}{}, read() }) })
	}
	all.Wait()
	return errors.Join(errs...)
}
