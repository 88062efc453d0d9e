// Package jobs runs the server's background work on the River job queue. Each kind of job has a type for its
// arguments and a worker, which calls the pull request loop or a stage and stores the result.
//
// A job only says where to look. What is due is read from the database, the forge and the ledger, so a repeated
// job is harmless, and the periodic sweep makes up for a lost one. To "snooze" a job is River's way to run it again
// later without counting a failure.
package jobs

import (
	"strings"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Each kind of long job has its own queue, so that it cannot delay another kind or a note. These queues also exist
// once for each pool of workers. Webhook deliveries are processed by one job at a time.
const (
	queueEvent   = "event"
	queueDefault = river.QueueDefault
	queuePlan    = "plan"
	queueReplan  = "replan"
	queueRecord  = "record"
	queueApply   = "apply"
)

// unfinishedStates are the states in which a job prevents an equal one from being queued.
var unfinishedStates = []rivertype.JobState{
	rivertype.JobStateAvailable, rivertype.JobStatePending, rivertype.JobStateRetryable,
	rivertype.JobStateRunning, rivertype.JobStateScheduled,
}

// uniqueIn returns the options of a job that is not queued while an equal one is unfinished.
func uniqueIn(queue string) river.InsertOpts {
	return river.InsertOpts{Queue: queue, UniqueOpts: river.UniqueOpts{ByArgs: true, ByState: unfinishedStates}}
}

// EventArgs processes the stored webhook deliveries.
type EventArgs struct{}

// Kind implements river.JobArgs.
func (EventArgs) Kind() string { return "event" }

// ReconcileArgs reconciles a pull request, a branch or a merge queue's commit. Generation is the subject's change
// counter when the job was queued.
type ReconcileArgs struct {
	RepoKey    string `json:"repo"`
	Subject    string `json:"subject"` // the kind, such as store.SubjectPull
	Name       string `json:"name"`
	Generation int64  `json:"generation"`
}

// Kind implements river.JobArgs.
func (ReconcileArgs) Kind() string { return "settle" }

// InsertOpts implements river.JobArgsWithInsertOpts. A newer generation is a different job, so a change that arrives during
// a reconciliation is not lost.
func (ReconcileArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueDefault) }

// PlanArgs plans one head.
type PlanArgs struct {
	RepoKey    string `json:"repo"`
	Number     int    `json:"number"`
	Head       string `json:"head"`
	BaseBranch string `json:"baseBranch"`
	// Again plans even if the head has a plan.
	Again bool `json:"again,omitempty"`
	// Replaces is the ID of an outdated plan. Nobody is waiting for the new one.
	Replaces int64 `json:"replaces,omitempty"`
	// Env is the only environment to plan. Empty means all.
	Env string `json:"env,omitempty"`
}

// Kind implements river.JobArgs.
func (PlanArgs) Kind() string { return "plan" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (a PlanArgs) InsertOpts() river.InsertOpts {
	if a.Replaces != 0 {
		return uniqueIn(queueReplan)
	}
	return uniqueIn(queuePlan)
}

// RecordArgs records the merges of a branch up to its tip.
type RecordArgs struct {
	RepoKey string `json:"repo"`
	Branch  string `json:"branch"`
	Tip     string `json:"tip"`
	// Env is the only environment to record. Empty means all.
	Env string `json:"env,omitempty"`
}

// Kind implements river.JobArgs.
func (RecordArgs) Kind() string { return "record" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (RecordArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueRecord) }

// TickArgs reads the checks of a branch's commits, and tags the green ones. It is not unique, because a running job may have
// read a check before it changed.
type TickArgs struct {
	RepoKey string `json:"repo"`
	Branch  string `json:"branch"`
}

// Kind implements river.JobArgs.
func (TickArgs) Kind() string { return "tick" }

// ApplyArgs applies the newest green commit of an environment.
type ApplyArgs struct {
	RepoKey string `json:"repo"`
	Branch  string `json:"branch"`
	Env     string `json:"env"`
	Project string `json:"member,omitempty"`
	// Commit is the commit that was found due, or "" if a user asked for the apply.
	Commit string `json:"commit"`
	// Drift corrects what the latest drift check found.
	Drift bool `json:"drift,omitempty"`
	// Only limits a request to resuming Roots. Roots is one name a line instead of a slice, so that ApplyArgs stays
	// comparable.
	Only  bool   `json:"only,omitempty"`
	Roots string `json:"roots,omitempty"`
	// Beside is set for an apply that does not wait for the running ones. It is the ID of the newest run when the job was
	// queued.
	Beside int64 `json:"beside,omitempty"`
}

func (a ApplyArgs) scope() rootstate.Scope {
	return rootstate.Scope{All: !a.Only, Roots: strings.FieldsFunc(a.Roots, func(r rune) bool { return r == '\n' })}
}

// asked reports whether a user asked for the apply.
func (a ApplyArgs) asked() bool { return a.Commit == "" }

// Kind implements river.JobArgs.
func (ApplyArgs) Kind() string { return "apply" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (ApplyArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueApply) }

// WaitingArgs retries the webhook deliveries of a repository that could not be read when they arrived.
type WaitingArgs struct {
	Instance engine.Instance `json:"instance"`
	RepoID   int64           `json:"repo"`
}

// Kind implements river.JobArgs.
func (WaitingArgs) Kind() string { return "waiting" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (WaitingArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueDefault) }

// CommandArgs reads one comment and runs its commands.
type CommandArgs struct {
	RepoKey string            `json:"repo" river:"unique"`
	Ref     engine.CommentRef `json:"ref" river:"unique"`
	// Delivery is the forge's ID of the webhook that announced the comment, or "" if the sweep found it.
	Delivery string `json:"delivery,omitempty"`
}

// Kind implements river.JobArgs.
func (CommandArgs) Kind() string { return "command" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (CommandArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueDefault) }

// UnreadArgs looks for new commands on a pull request, after a webhook that does not name its comments. It is not unique,
// because a running job may have listed them before the last one was posted.
type UnreadArgs struct {
	RepoKey string `json:"repo"`
	Number  int    `json:"number"`
	// Delivery is the forge's ID of that webhook.
	Delivery string `json:"delivery"`
}

// Kind implements river.JobArgs.
func (UnreadArgs) Kind() string { return "unread" }

// SweepArgs starts the sweep, which checks every repository for work that a lost webhook would have caused.
type SweepArgs struct {
	// Reload makes the sweep after a reload a distinct job, so that it is not dropped as a duplicate of one with the
	// old settings.
	Reload string `json:"reload,omitempty"`
}

// Kind implements river.JobArgs.
func (SweepArgs) Kind() string { return "sweep" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (SweepArgs) InsertOpts() river.InsertOpts { return lowPriority() }

// SweepRepoArgs sweeps one repository. Name is as in the server's settings.
type SweepRepoArgs struct {
	Name   string `json:"name"`
	Reload string `json:"reload,omitempty"` // copied from SweepArgs
}

// Kind implements river.JobArgs.
func (SweepRepoArgs) Kind() string { return "sweep-repo" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (SweepRepoArgs) InsertOpts() river.InsertOpts { return lowPriority() }

// lowPriority lets the jobs that users wait for go first.
func lowPriority() river.InsertOpts {
	opts := uniqueIn(queueDefault)
	opts.Priority = river.PriorityDefault + 3
	return opts
}

// Time limits of a job. The timeout of one step is added to them, so that a step times out before its job does.
const (
	shortJobTimeout = 5 * time.Minute
	planTimeout     = 8 * time.Hour // includes waiting for other jobs' Terraform processes
	applyTimeout    = 24 * time.Hour
)
