package hosting

import (
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/engine"
)

// CancelFilter selects the plans of a pull request or, without a Number, applies.
type CancelFilter struct {
	Number      int
	Branch, Env string    // of applies; empty matches all
	Before      time.Time // only jobs queued earlier; zero matches all
	Member      *string   // the project of applies; nil matches all
	Run         int64     // the stored run of one apply; zero matches all
}

// Canceller is a Queue that can cancel queued and running jobs.
type Canceller interface {
	// Cancel requests the cancellation and describes each job, such as "plan of #7".
	Cancel(ctx context.Context, repo engine.Repo, which CancelFilter, by string) ([]string, error)
	// CancelSuperseded cancels the plans that an open or closed pull request no longer needs.
	CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error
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

// Queue starts a server's jobs. Queueing a job that is already queued does nothing.
type Queue interface {
	QueuePlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	QueueRecord(ctx context.Context, repo engine.Repo, branch, tip string) error
	QueueTick(ctx context.Context, repo engine.Repo, branch string) error
	QueueApply(ctx context.Context, repo engine.Repo, branch, env, member, commit string) error
	// Raise queues the reconciliation of a subject.
	Raise(ctx context.Context, repo engine.Repo, s Subject) error
}

// ApplyWatcher is a Queue that knows its running jobs.
type ApplyWatcher interface {
	// IsApplying reports whether an apply job of a place is running. Such a job wakes its branch when it ends.
	IsApplying(ctx context.Context, repo engine.Repo, env, member string) (bool, error)
}

// Requests queues the plans and applies that a person asks for, even if they have run before.
type Requests interface {
	RequestPlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error
	RequestApply(ctx context.Context, repo engine.Repo, branch, env, member string) error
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

// Raise does nothing in a job, which reconciles before it exits.
func (h *Host) Raise(ctx context.Context, repo engine.Repo, subjects ...Subject) (err error) {
	for i := 0; i < len(subjects) && h.Job == nil && err == nil; i++ {
		err = h.Queue.Raise(ctx, repo, subjects[i])
	}
	return err
}

// NewsTarget is the post that changes whenever a fact about a branch is stored in the database.
func NewsTarget(branch string) string { return "news:" + branch }

// Wake has a branch reconciled after a fact about it was stored. The branch finds the merges that it concerns.
func (h *Host) Wake(ctx context.Context, repo engine.Repo, branch string) error {
	if err := h.Poster.Posts.SavePost(ctx, repo, NewsTarget(branch), posting.Post{Hash: rand.Text()}); err != nil {
		return err
	}
	return h.Raise(ctx, repo, BranchOf(branch))
}
