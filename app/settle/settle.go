// Package settle is the exported API of the server's reconciler. It only forwards to the packages
// under app/internal, which document each name.
package settle

import (
	"context"
	"time"

	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/stages/greentag"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// Types of the loop.
type (
	Audit         = hosting.Audit
	AuditRow      = hosting.AuditRow
	CancelFilter  = hosting.CancelFilter
	Canceller     = hosting.Canceller
	CommandQueue  = reconciling.CommandQueue
	Expecter      = reconciling.Expecter
	Facts         = hosting.Store
	KeptPlan      = hosting.Plan
	KeptRun       = hosting.Run
	Next          = hosting.Queue
	Outcome       = commands.Outcome
	PlanWish      = hosting.PlanRequest
	PlannedChange = reconciling.PlannedChange
	Press         = commands.Press
	PullGate      = pullview.PullGate
	PullRaiser    = reconciling.PullRaiser
	PullState     = pullview.PullState
	Raiser        = reconciling.Raiser
	Receiver      = reconciling.Receiver
	Replanner     = reconciling.Replanner
	Requests      = hosting.Requests
	RunStatus     = hosting.RunStatus
	Subject       = hosting.Subject
	SubjectKind   = hosting.SubjectKind
)

// Types of package posting.
type (
	Post   = posting.Post
	Poster = posting.Poster
	Posts  = posting.Posts
)

// Constants of the loop.
const (
	NoCommand     = commands.NoCommand
	Gone          = commands.Gone
	Done          = commands.Done
	Refused       = commands.Refused
	RunRunning    = hosting.RunRunning
	RunEnded      = hosting.RunEnded
	PullSubject   = hosting.PullSubject
	BranchSubject = hosting.BranchSubject
	QueueSubject  = hosting.QueueSubject
	StageRecord   = gather.StageRecord
)

// PullOf calls [hosting.PullOf].
//
// Deprecated: chant no longer uses it.
func PullOf(number int) Subject { return hosting.PullOf(number) }

// BranchOf calls [hosting.BranchOf].
//
// Deprecated: chant no longer uses it.
func BranchOf(branch string) Subject { return hosting.BranchOf(branch) }

// QueueOf calls [hosting.QueueOf].
//
// Deprecated: chant no longer uses it.
func QueueOf(sha string) Subject { return hosting.QueueOf(sha) }

// PullStates calls [pullview.PullStates].
//
// Deprecated: chant no longer uses it.
func PullStates(ctx context.Context, posts Posts, repo engine.Repo, number int) ([]PullState, error) {
	return pullview.PullStates(ctx, posts, repo, number)
}

// StateAt calls [pullview.StateAt].
//
// Deprecated: chant no longer uses it.
func StateAt(states []PullState, env, member string) (PullState, bool) {
	return pullview.StateAt(states, env, member)
}

// Settler reconciles pull requests and branches. See [reconciling.Reconciler] for its fields.
type Settler struct {
	*usecase.Stage

	Facts       Facts
	Next        Next
	Poster      *Poster
	Pages       string
	NotIsolated bool
	Reviews     Audit

	cache   reconciling.Cache
	authors hosting.AuthorCache
}

// Commander runs comment commands.
type Commander struct {
	*Settler

	Requests Requests
	Audit    Audit
}

// Reconciler returns what the methods of a Settler forward to.
func (s *Settler) Reconciler() *reconciling.Reconciler {
	if s == nil {
		return &reconciling.Reconciler{}
	}
	return &reconciling.Reconciler{Cache: &s.cache, Host: hosting.Host{
		Stage: builtin.With((*stage.Stage)(s.Stage)), Store: s.Facts, Queue: s.Next, Poster: s.Poster,
		Audit: s.Reviews, Pages: s.Pages, NotIsolated: s.NotIsolated, Authors: &s.authors,
	}}
}

// Reconciler returns what the methods of a Commander forward to.
func (c *Commander) Reconciler() *reconciling.Reconciler {
	r := c.Settler.Reconciler()
	r.Requests, r.Audit = c.Requests, c.Audit
	return r
}

// ApplyStarted calls [reconciling.Reconciler.ApplyStarted].
//
// Deprecated: chant no longer uses it.
func (s *Settler) ApplyStarted(ctx context.Context, repo engine.Repo, a *usecase.Apply) {
	s.Reconciler().ApplyStarted(ctx, repo, a)
}

// Broken calls [reconciling.Reconciler.StageFailed].
//
// Deprecated: chant no longer uses it.
func (s *Settler) Broken(ctx context.Context, site *usecase.Site, sha, branch, stageName, ref string) error {
	return s.Reconciler().StageFailed(ctx, site, sha, branch, stageName, ref)
}

// CorrectionDue calls [reconciling.Reconciler.CorrectionDue].
//
// Deprecated: chant no longer uses it.
func (s *Settler) CorrectionDue(ctx context.Context, site *usecase.Site, run KeptRun) (bool, error) {
	return s.Reconciler().CorrectionDue(ctx, site, run)
}

// Expect calls [reconciling.Reconciler.Expect].
func (s *Settler) Expect(repo engine.Repo, number int, head string) {
	s.Reconciler().Expect(repo, number, head)
}

// HandOver calls [reconciling.Reconciler.HandOver].
//
// Deprecated: chant no longer uses it.
func (s *Settler) HandOver(repo engine.Repo, number int, done *PlannedChange) (stored func(error)) {
	return s.Reconciler().HandOver(repo, number, done)
}

// PlanChange calls [reconciling.Reconciler.PlanChange].
//
// Deprecated: chant no longer uses it.
func (s *Settler) PlanChange(ctx context.Context, site *usecase.Site, wish PlanWish, dir string) (*PlannedChange, error) {
	return s.Reconciler().PlanChange(ctx, site, wish, dir)
}

// PushRejected calls [reconciling.Reconciler.PushRejected].
//
// Deprecated: chant no longer uses it.
func (s *Settler) PushRejected(ctx context.Context, site *usecase.Site, sha, branch, stageName string, rejected *git.Rejected) error {
	return s.Reconciler().PushRejected(ctx, site, sha, branch, stageName, rejected)
}

// Ready calls [reconciling.Reconciler.Ready].
//
// Deprecated: chant no longer uses it.
func (s *Settler) Ready(ctx context.Context, in usecase.ApplyInput, asked bool) error {
	return s.Reconciler().Ready(ctx, in, asked)
}

// Reviewed calls [reconciling.Reconciler.Reviewed].
func (s *Settler) Reviewed(ctx context.Context, repo engine.Repo, number int) error {
	return s.Reconciler().Reviewed(ctx, repo, number)
}

// SettleBranch calls [reconciling.Reconciler.Branch].
//
// Deprecated: chant no longer uses it.
func (s *Settler) SettleBranch(ctx context.Context, site *usecase.Site, branch string) (open bool, err error) {
	return s.Reconciler().Branch(ctx, site, branch)
}

// SettlePull calls [reconciling.Reconciler.Pull].
//
// Deprecated: chant no longer uses it.
func (s *Settler) SettlePull(ctx context.Context, site *usecase.Site, number int, generation int64) (open bool, err error) {
	return s.Reconciler().Pull(ctx, site, number, generation)
}

// SettleQueue calls [reconciling.Reconciler.MergeQueue].
//
// Deprecated: chant no longer uses it.
func (s *Settler) SettleQueue(ctx context.Context, site *usecase.Site, sha string) error {
	return s.Reconciler().MergeQueue(ctx, site, sha)
}

// Ticked calls [reconciling.Reconciler.Ticked].
//
// Deprecated: chant no longer uses it.
func (s *Settler) Ticked(ctx context.Context, site *usecase.Site, branch string, judged []greentag.Judged) error {
	return s.Reconciler().Ticked(ctx, site, branch, judged)
}

// Unplanned calls [reconciling.Reconciler.Unplanned].
//
// Deprecated: chant no longer uses it.
func (s *Settler) Unplanned(ctx context.Context, site *usecase.Site, branch string, u *usecase.Unplanned, until time.Time) error {
	return s.Reconciler().Unplanned(ctx, site, branch, u, until)
}

// Broken calls [reconciling.Reconciler.CommentFailed].
//
// Deprecated: chant no longer uses it.
func (c *Commander) Broken(ctx context.Context, site *usecase.Site, ref engine.CommentRef, reference string) error {
	return c.Reconciler().CommentFailed(ctx, site, ref, reference)
}

// Handle calls [reconciling.Reconciler.Handle].
//
// Deprecated: chant no longer uses it.
func (c *Commander) Handle(ctx context.Context, site *usecase.Site, ref engine.CommentRef, delivery string) (Outcome, error) {
	return c.Reconciler().Handle(ctx, site, ref, delivery)
}

// Press calls [reconciling.Reconciler.Press].
//
// Deprecated: chant no longer uses it.
func (c *Commander) Press(ctx context.Context, site *usecase.Site, p Press) (string, error) {
	return c.Reconciler().Press(ctx, site, p)
}

// ReplyRejected calls [reconciling.Reconciler.CommentRejected].
//
// Deprecated: chant no longer uses it.
func (c *Commander) ReplyRejected(ctx context.Context, site *usecase.Site, ref engine.CommentRef, rejected *git.Rejected) error {
	return c.Reconciler().CommentRejected(ctx, site, ref, rejected)
}
