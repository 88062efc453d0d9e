// Package applying implements apply and promote, which plan a whole commit first and then decide which
// approvals cover it.
//
// An apply finds its commit (run.go), plans (plan.go), reads the merges and their approvals (history.go) and
// newer commits (tip.go), decides (decide.go), executes (execution.go) and records the result on the ledger
// (finish.go). A repair runs the same steps. They all work on one [Apply] (state.go), which has one list of
// gates (gatelist.go). The report is written from that state (report.go), and package runview makes the other
// views. What differs between applying as a whole and by root is in strategy.go.
//
// A promote shares the lease and the records of applies, so neither deploys an older commit over the
// other's. Each of its gates binds the whole change set, so that an approver sees all that is released.
//
// Terms:
//   - A root is a Terraform root module. Here the word also stands for a step of another kind, such as a
//     command. In names, both are a "member" of the change set.
//   - The ledger is the git branch that stores approvals and the results of applies.
//   - A gate is a point at which a plan waits for approvals. An op groups the gates of one pull request,
//     commit or repair on the ledger.
//   - An approved plan covers a root if the root's fresh plan does nothing that the approver did not see.
//   - A round asks for a new approval of roots whose inputs changed during the apply.
//   - A wave is a set of components that depend only on earlier waves.
//   - A hole is a root that cannot be planned yet, because an output that it reads has no value.
package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/resume"
)

// ApplyInput names the environment and the commit to apply. A green commit is one whose required checks have passed.
type ApplyInput struct {
	Client  *repository.Client
	Branch  string
	Env     string
	Project string // "" for the top-level project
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
	// Job is set in a CI job. The apply then records missing merges first, and notes on the ledger what it has seen.
	Job bool
	// OnlyProject limits that recording to Project.
	OnlyProject bool
	// IfDue implies Job, and makes Run return ErrNotDue if nothing has changed since the last job.
	IfDue bool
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
	// SharedJournal is set if replicas on other machines store their applies in the same database.
	SharedJournal bool

	repair  *record.Repair
	overlap Overlap
}

// Journal stores an apply across restarts. Save returns only when it is durable.
type Journal interface {
	Save(ctx context.Context, a *Apply) error
}
