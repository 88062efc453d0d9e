// Package applying implements apply and promote, which plan a whole commit first and then
// decide which approvals cover it.
//
// An apply finds its target (run.go), plans (plan.go), reads the history (history.go) and newer commits
// (tip.go), decides (decide.go), executes (execution.go) and records (finish.go). A repair runs the same
// steps. Decisions read the attempt, never the report.
//
// A promote shares the lease and the records of applies, so neither deploys an older commit over the
// other's. Each of its gates binds the whole change set, so that an approver sees all that is released.
package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/resume"
)

// ApplyInput names the environment and green commit to apply.
type ApplyInput struct {
	Site   *repository.Site
	Branch string
	Env    string
	Member string // workspace member, "" for the root project
	// Commit is the commit to apply; "" means the newest green one.
	Commit string
	// Base is the base of the first apply; "" means the previous green commit, or else the parent.
	Base string
	// Gate overrides the env's gate and RequireReview adds the review rule, as
	// the command line may; neither can loosen the declaration.
	Gate          string
	RequireReview bool
	// Comments is nil where a server reads them.
	Comments CommentReader
	// Job records missing merges first, and leaves the mark that Due reads. OnlyMember limits that
	// recording to Member. IfDue implies Job, and returns ErrNotDue if Due is false.
	Job, OnlyMember, IfDue bool
	// WaveGate gates each wave after the first. Wave is the only wave to apply, from 1; 0 means all.
	WaveGate string
	Wave     int
	// Correct names drifted components. If set, the commit must be the last applied one, and they are applied again.
	Correct []string
	// Earlier is the previous apply of this environment, if it is stored.
	Earlier *Apply
	// Resume is the resume record of an unfinished apply, or nil.
	Resume   *resume.Record
	DryRun   bool   // promote only: plan and write nothing
	Dir      string // run directory, needed until the apply finishes
	Journal  Journal
	Progress func(line string)
	// Found is called as soon as the commit is known. It may be nil.
	Found func(commit string) error
	// Held is asked before each step, about the pull requests that the apply includes. It may be nil.
	Held runctl.Held
	// Unattended is set if a server started the apply. Running a commit again then does not count as a user's
	// request to retry its interrupted steps.
	Unattended bool

	repair  *record.Repair
	overlap Overlap
}

// Journal stores an apply across restarts. Save returns only when it is durable.
type Journal interface {
	Save(ctx context.Context, a *Apply) error
}
