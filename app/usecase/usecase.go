// Package usecase is the exported API of chant's stages: plan, approve, record, tag, apply,
// promote and deploy. It only forwards to the packages under app/internal, which document
// each name.
package usecase

import (
	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/statelock"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/greentag"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/app/internal/util/failure"
)

// Types of package applying.
type (
	Apply        = applying.Apply
	ApplyInput   = applying.ApplyInput
	Before       = applying.Before
	Journal      = applying.Journal
	Opened       = applying.Opened
	Pass         = applying.Pass
	PromoteInput = applying.PromoteInput
	Release      = applying.Release
	Shut         = applying.Shut
	Target       = applying.Target
)

// Types of package approving.
type (
	HandApproval = approving.HandApproval
	HandApproved = approving.HandApproved
)

// Types of package deploying.
type (
	DeployInput  = deploying.DeployInput
	EndFailure   = deploying.EndFailure
	PullEnvEnd   = deploying.PullEnvEnd
	PullEnvInput = deploying.PullEnvInput
	RolloutInput = deploying.RolloutInput
)

// Types of package executor.
type (
	ComponentResult = executor.ComponentResult
	Rollout         = executor.Rollout
	StepRecord      = executor.StepRecord
	StepStatus      = executor.StepStatus
	WavePlan        = executor.WavePlan
)

// Types of package failure.
type (
	Refusal = failure.Refusal //nolint:errname // a released name
)

// Types of package gating.
type (
	GateAnswer = gating.GateAnswer
	Policy     = gating.Policy
	Shown      = gating.Shown
)

// Types of package greentag.
type (
	TickInput = greentag.TickInput
)

// Types of package planning.
type (
	GroupPlan     = planning.GroupPlan
	PlanInput     = planning.PlanInput
	PlanSet       = planning.PlanSet
	PlannedMember = planning.PlannedMember
	PullInput     = planning.PullInput
	PullPlan      = planning.PullPlan
	Trust         = planning.Trust
)

// Types of package recording.
type (
	NoPlans     = recording.NoPlans
	PullPlans   = recording.PullPlans
	RecordInput = recording.RecordInput
	StoredPlan  = recording.StoredPlan
	Unplanned   = recording.Unplanned //nolint:errname // a released name
)

// Types of package recovery.
type (
	LeftGroup = recovery.LeftGroup
)

// Types of package repository.
type (
	Approvers   = repository.Approvers
	Bound       = repository.Bound
	Checkout    = repository.Checkout
	Site        = repository.Site
	StatusPlace = repository.StatusPlace
)

// Types of package stage.
type (
	CredentialKind = stage.CredentialKind
	Credentials    = stage.Credentials
	Driver         = stage.Driver
	Drivers        = stage.Drivers
)

// Types of package statelock.
type (
	GroupsUnreadableError = statelock.GroupsUnreadableError
	UnlockedGroup         = statelock.UnlockedGroup
	Locked                = statelock.Locked
)

// Credential sets, ops and step statuses.
const (
	ForPlan          = stage.ForPlan
	ForApply         = stage.ForApply
	FanOutOp         = deploying.FanOutOp
	PromoteOp        = applying.PromoteOp
	StepOK           = executor.StepOK
	StepFailed       = executor.StepFailed
	StepSkipped      = executor.StepSkipped
	RollbackOptedOut = executor.RollbackOptedOut
)

// Errors of package repository.
var (
	ErrGone      = repository.ErrGone
	ErrNoReviews = repository.ErrNoReviews
)
