package pullview

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// UnfinishedPlaces returns the environments and projects in which a pull request may still change.
func UnfinishedPlaces(states []PullState) (places []repository.StatusPlace) {
	for _, state := range states {
		if !state.finished() && !state.Former {
			places = append(places, PlaceOf(state))
		}
	}
	return places
}

// UnsettledPlaces returns the environments and projects in which a pull request is unfinished, or that were removed
// before it had a result.
func UnsettledPlaces(states []PullState) (places []repository.StatusPlace) {
	for _, state := range states {
		if state.Former || !state.finished() {
			places = append(places, PlaceOf(state))
		}
	}
	return places
}

// PullState is the last published state of a pull request in one environment and project.
// It is stored so that pages need not call the forge.
type PullState struct {
	Env        string `json:"env"`
	Project    string `json:"member,omitempty"`
	WithEnv    bool   `json:"withEnv,omitempty"`
	Head       string `json:"head"`
	BaseBranch string `json:"baseBranch"`
	Verdict    string `json:"verdict"`          // the note's heading, as plain text
	Status     string `json:"status,omitempty"` // the commit status's description
	PlanID     int64  `json:"planId,omitempty"`
	RunID      int64  `json:"runId,omitempty"`
	Done       bool   `json:"done,omitempty"`
	Former     bool   `json:"former,omitempty"`
	Superseded bool   `json:"superseded,omitempty"`
	Execution  string `json:"execution,omitempty"`
	// Result is the state of its merge.
	Result mergestatus.State `json:"result,omitempty"`
	// Unconfirmed reports that the result is from after someone else edited the ledger, so it is not final.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Resumable reports that `chant apply` on the pull request would resume its roots.
	Resumable bool     `json:"resumable,omitempty"`
	Row       note.Row `json:"row,omitzero"`
	// RowInferred reports that Row was never published, and has only a phase and the verdict.
	RowInferred bool             `json:"rowInferred,omitempty"`
	Combined    project.Combined `json:"combined,omitzero"`

	Title    string   `json:"title,omitempty"`
	Author   string   `json:"author,omitempty"`
	Fork     bool     `json:"fork,omitempty"`
	Closed   bool     `json:"closed,omitempty"`   // also set if it is merged
	Planning bool     `json:"planning,omitempty"` // the head's first plan is queued or running
	Gate     PullGate `json:"gate,omitzero"`
}

// PullGate is the approval that the note of an open pull request asks for.
type PullGate struct {
	Op        string `json:"op"`
	Name      string `json:"name"`
	Digest    string `json:"digest"`
	Approve   string `json:"approve"`
	SignFlags string `json:"signFlags,omitempty"` // follow Approve if approvals must be signed
	// Notices has the note's warnings and, on a second line, a summary of the plan. Lists show it without loading the plan.
	Notices string `json:"notices,omitempty"`
}

// AskedGate returns the approval that a note asks for, or the zero PullGate.
func AskedGate(in note.Input) PullGate {
	line, _ := note.AskedLine(in)
	offer, asked := note.AskedOffer(in)
	if !asked || line.Digest.IsZero() {
		return PullGate{}
	}
	g := PullGate{Op: line.Op, Name: line.Gate, Digest: line.Digest.String(), Approve: offer.Comment(), Notices: note.Notices(in)}
	if summary := offer.Summary(); summary != "" {
		g.Notices += "\n" + summary
	}
	if in.Ask.SignFlags != "" {
		g.SignFlags = " --env " + in.Report.Env + in.Ask.SignFlags
		if in.BaseTip != "" {
			g.Approve += " --head " + in.Report.Head + " --base " + in.BaseTip
		}
	}
	return g
}

// PlaceOf returns a state's environment and project.
func PlaceOf(p PullState) repository.StatusPlace {
	return place{Env: project.Env{Name: p.Env, Execution: p.Execution, Combined: p.Combined}, Project: p.Project, WithEnv: p.WithEnv}
}

// StatesFact stores the last published states of a pull request.
func StatesFact(number int) hosting.Fact[[]PullState] {
	return hosting.PullFact[[]PullState]("state", number)
}

// StateAt finds the state of one environment and project.
func StateAt(states []PullState, env, projectName string) (PullState, bool) {
	for _, s := range states {
		if s.Env == env && s.Project == projectName {
			return s, true
		}
	}
	return PullState{}, false
}

// finished reports that the pull request is merged or closed, and that nothing more was to happen in this environment
// and project.
func (p PullState) finished() bool { return p.Done && p.Closed }

// isFinal reports whether a merged pull request was shown with each change applied, left out or superseded.
func isFinal(s PullState) bool { return s.finished() && s.Result.Final() && !s.Unconfirmed }

// UnlessEnded marks a view as Finalized if its pull request has already been shown as finished in that environment and
// project.
func (v View) UnlessEnded(states []PullState) View {
	if !hasEnded(v, states) {
		return v
	}
	v.Finalized = true
	v.Done = true
	if !v.Standing.Done() {
		v.Standing = mergestatus.Standing{State: mergestatus.Ended}
	}
	return v
}

// hasEnded reports whether a view of a merged pull request is no longer to be published. That is so if its stored state
// is final, or if the pull request had finished everywhere before the environment was added or renamed back.
func hasEnded(v View, states []PullState) bool {
	last, shown := StateAt(states, v.At.Env.Name, v.At.Project)
	finished := len(states) > 0 && !slices.ContainsFunc(states, func(s PullState) bool { return !s.finished() })
	addedLater := !shown && v.Predates
	renamedBack := last.Former && slices.ContainsFunc(states, isFinal)
	if finished && (addedLater || renamedBack) {
		return true
	}
	return isFinal(last)
}

// WithFormer adds a view for each environment and project that the pull request no longer concerns, such as after a
// change of its base branch. A status cannot be deleted, so it is replaced once.
func WithFormer(views []View, before []PullState, change engine.Change) []View {
	all := slices.Clone(views)
	for _, old := range before {
		ended := old.finished() && change.State == engine.Merged // a finished merge keeps its result
		if ended || slices.ContainsFunc(views, func(v View) bool { return v.IsAt(old.Env, old.Project) }) {
			continue
		}
		state := note.Success // a removed environment must not block the merge
		if old.BaseBranch != change.BaseBranch {
			state = note.Pending
		}
		why := "not planned for pull requests into " + change.BaseBranch
		if change.State == engine.Merged && old.BaseBranch == change.BaseBranch {
			why = "no longer declared for " + change.BaseBranch + "; if it was renamed, see its new name"
		}
		v := ProgressView(PlaceOf(old), project.StagePlan, state, note.Description(why))
		v.Former = true
		v.Done = true
		reused := slices.ContainsFunc(views, func(other View) bool {
			name := v.At.Context(project.StagePlan)
			return other.At.Context(project.StagePlan) == name || CombinedPlace(other.At).Context(project.StagePlan) == name
		})
		if reused || old.Former || old.Head != change.Head {
			v.Statuses = nil
		}
		all = append(all, v)
	}
	return all
}
