package usecase

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/statelock"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/internal/stages/greentag"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/release"
	"github.com/chant-bot/chant/engine/report"
)

// Stage holds what all stages share. See [stage.Stage] for its fields.
type Stage stage.Stage

func (st *Stage) inner() *stage.Stage { return builtin.With((*stage.Stage)(st)) }

func withComments(in ApplyInput) ApplyInput {
	if in.ReadComments {
		in.Comments = cijob.StageComments{}
	}
	return in
}

// Deployment deploys components of one project.
type Deployment struct {
	*Stage
	*deploying.Deployment
}

func (st *Stage) wrap(d *deploying.Deployment) *Deployment {
	if d == nil {
		return nil
	}
	return &Deployment{st, d}
}

// AddRelease calls [recording.AddRelease].
//
// Deprecated: chant no longer uses it.
func (st *Stage) AddRelease(ctx context.Context, site *Site, member string, r *release.Record) error {
	return recording.AddRelease(ctx, st.inner(), site, member, r)
}

// Apply calls [applying.Run].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Apply(ctx context.Context, in ApplyInput) (*Apply, error) {
	return applying.Run(ctx, st.inner(), withComments(in))
}

// ApprovalOfPull calls [recording.ApprovalOfPull].
//
// Deprecated: chant no longer uses it.
func (st *Stage) ApprovalOfPull(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion) (report.Approval, error) {
	return recording.ApprovalOfPull(ctx, st.inner(), snap, q)
}

// ApproveByHand calls [approving.Approve].
//
// Deprecated: chant no longer uses it.
func (st *Stage) ApproveByHand(ctx context.Context, in HandApproval) (HandApproved, error) {
	return approving.Approve(ctx, st.inner(), in)
}

// Ask calls [applying.Recheck].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Ask(ctx context.Context, site *Site, snap *ledger.Snapshot, a *Apply, g Opened, set *PlanSet) (gate.Decision, error) {
	v, err := applying.Recheck(ctx, st.inner(), site, snap, a, g, set)
	return v.ByDigest, err
}

// EndLeft calls [recovery.RecoverOrphans].
//
// Deprecated: chant no longer uses it.
func (st *Stage) EndLeft(ctx context.Context, site *Site, left LeftGroup, dir string) error {
	return recovery.RecoverOrphans(ctx, st.inner(), site, left, dir)
}

// EndPullEnv calls [deploying.DestroyPullEnv].
//
// Deprecated: chant no longer uses it.
func (st *Stage) EndPullEnv(ctx context.Context, in PullEnvInput) (PullEnvEnd, error) {
	return deploying.DestroyPullEnv(ctx, st.inner(), in)
}

// GreenTarget calls [applying.GreenTarget].
//
// Deprecated: chant no longer uses it.
func (st *Stage) GreenTarget(ctx context.Context, in ApplyInput) (Target, error) {
	return applying.GreenTarget(ctx, st.inner(), in)
}

// JudgeBranch calls [greentag.JudgeBranch].
//
// Deprecated: chant no longer uses it.
func (st *Stage) JudgeBranch(ctx context.Context, site *Site, branch string) ([]greentag.Judged, error) {
	return greentag.JudgeBranch(ctx, st.inner(), site, branch)
}

// OpenDeployment calls [deploying.OpenDeployment].
//
// Deprecated: chant no longer uses it.
func (st *Stage) OpenDeployment(ctx context.Context, in DeployInput) (*Deployment, error) {
	d, err := deploying.OpenDeployment(ctx, st.inner(), in)
	return st.wrap(d), err
}

// OpenPullEnv calls [deploying.OpenPullEnv].
//
// Deprecated: chant no longer uses it.
func (st *Stage) OpenPullEnv(ctx context.Context, in PullEnvInput) (*Deployment, graph.Selection, error) {
	d, selection, err := deploying.OpenPullEnv(ctx, st.inner(), in)
	return st.wrap(d), selection, err
}

// PlanMembers calls [planning.PlanMembers].
//
// Deprecated: chant no longer uses it.
func (st *Stage) PlanMembers(ctx context.Context, in PlanInput) (*PlanSet, error) {
	return planning.PlanMembers(ctx, st.inner(), in)
}

// PlanPull calls [planning.PlanPull].
//
// Deprecated: chant no longer uses it.
func (st *Stage) PlanPull(ctx context.Context, in PullInput) ([]PullPlan, Trust, error) {
	return planning.PlanPull(ctx, st.inner(), in)
}

// PolicyNow calls [applying.PolicyNow].
//
// Deprecated: chant no longer uses it.
func (st *Stage) PolicyNow(ctx context.Context, site *Site, a *Apply) (Policy, error) {
	return applying.PolicyNow(ctx, st.inner(), site, a)
}

// Promote calls [applying.Promote].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Promote(ctx context.Context, in PromoteInput) (*Apply, error) {
	return applying.Promote(ctx, st.inner(), in)
}

// PullApproval calls [approving.PullApproval].
//
// Deprecated: chant no longer uses it.
func (st *Stage) PullApproval(ctx context.Context, site *Site, plan PullPlan, pull func() (engine.Change, error)) (report.Approval, error) {
	return approving.PullApproval(ctx, st.inner(), site, plan, pull)
}

// Query calls [gating.Query].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Query(p Policy, op string, d digest.Digest) gate.Query {
	return gating.Query(st.inner(), p, op, d)
}

// Record calls [recording.Record].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Record(ctx context.Context, in RecordInput) ([]record.Merge, error) {
	if in.ReadComments {
		in.Comments = cijob.StageComments{}
	}
	return recording.Record(ctx, st.inner(), in)
}

// Resume calls [applying.Resume].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Resume(ctx context.Context, in ApplyInput, a *Apply) (*Apply, error) {
	return applying.Resume(ctx, st.inner(), withComments(in), a)
}

// Revoke calls [approving.Revoke].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Revoke(ctx context.Context, site *Site, prefix string, act gate.Act) (ledger.Written, error) {
	return approving.Revoke(ctx, st.inner(), site, approving.Revocation{Act: act, Prefix: prefix})
}

// RuleAt calls [applying.RuleAt].
//
// Deprecated: chant no longer uses it.
func (st *Stage) RuleAt(ctx context.Context, site *Site, a *Apply, gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
	return applying.RuleAt(ctx, site, a, gateName, doc)
}

// SourcesMoved calls [recording.SourcesMoved].
//
// Deprecated: chant no longer uses it.
func (st *Stage) SourcesMoved(ctx context.Context, q recording.PullQuestion, head, tip string) (bool, error) {
	return recording.SourcesMoved(ctx, st.inner(), q, head, tip)
}

// Tick calls [greentag.Tick].
//
// Deprecated: chant no longer uses it.
func (st *Stage) Tick(ctx context.Context, in TickInput) ([]green.TagDue, error) {
	return greentag.Tick(ctx, st.inner(), in)
}

// TickBranch calls [greentag.TickBranch].
//
// Deprecated: chant no longer uses it.
func (st *Stage) TickBranch(ctx context.Context, site *Site, branch string) ([]green.TagDue, error) {
	return greentag.TickBranch(ctx, st.inner(), site, branch)
}

// UnlockGroup calls [statelock.Unlock].
//
// Deprecated: chant no longer uses it.
func (st *Stage) UnlockGroup(ctx context.Context, site *Site, mark, by, url string) (UnlockedGroup, error) {
	return statelock.Unlock(ctx, st.inner(), site, mark, by, url)
}

// Words calls [stage.Stage.Words].
func (st *Stage) Words(ctx context.Context, err error) string {
	return st.inner().Words(ctx, err)
}
