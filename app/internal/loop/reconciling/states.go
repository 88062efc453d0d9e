package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// PullState is the last published state of a pull request in one environment and project.
// It is stored so that pages need not call the forge.
type PullState struct {
	Env        string `json:"env"`
	Member     string `json:"member,omitempty"`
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
	// Result is the state of its merge. Earlier releases did not store it.
	Result standing.State `json:"result,omitempty"`

	Title    string   `json:"title,omitempty"`
	Author   string   `json:"author,omitempty"`
	Fork     bool     `json:"fork,omitempty"`
	Closed   bool     `json:"closed,omitempty"`   // or merged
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
	// Notices has the summary of the offer on a second line, for the lists that do not load the plan.
	Notices string `json:"notices,omitempty"`
}

func askedGate(in note.Input) PullGate {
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

func (p PullState) place() place {
	return place{Env: project.Env{Name: p.Env, Execution: p.Execution}, Member: p.Member, WithEnv: p.WithEnv}
}

// StatesTarget is the key that a pull request's states are stored under.
func StatesTarget(number int) string { return fmt.Sprintf("state:%d", number) }

// PullStates reads the last published states of a pull request.
func PullStates(ctx context.Context, posts posting.Posts, repo engine.Repo, number int) ([]PullState, error) {
	return posting.Load[[]PullState](ctx, posts, repo, StatesTarget(number))
}

// StateAt finds the state of one environment and project.
func StateAt(states []PullState, env, member string) (PullState, bool) {
	for _, s := range states {
		if s.Env == env && s.Member == member {
			return s, true
		}
	}
	return PullState{}, false
}

// finished reports that the pull request is merged or closed, and that nothing more was to happen in the place.
func (p PullState) finished() bool { return p.Done && p.Closed }

// isFinal reports whether a merged pull request was shown with each change applied, left out or superseded.
func isFinal(s PullState) bool { return s.finished() && cmp.Or(s.Result, resultOfRelease(s)).Final() }

// resultOfRelease reads the result of a state that an earlier release stored, which has it only in words.
func resultOfRelease(s PullState) standing.State {
	switch {
	case strings.HasPrefix(s.Status, "applied"), s.Status == nothingToApply && s.RunID != 0:
		return standing.Applied
	case strings.HasPrefix(s.Status, "left out: "):
		return standing.LeftOut
	case IsSuperseded(s):
		return standing.Superseded
	}
	return ""
}

// IsSuperseded reports whether later merges undid a pull request before it applied. A state that an
// earlier release stored says so only in its status.
func IsSuperseded(s PullState) bool {
	return s.Superseded || strings.HasPrefix(s.Status, "superseded: reverted or overwritten")
}

// unlessEnded marks a view that is not shown again.
func (v view) unlessEnded(states []PullState) view {
	if !hasEnded(v, states) {
		return v
	}
	v.frozen = true
	v.done = true
	if !v.standing.Done() {
		v.standing = standing.Standing{State: standing.Ended}
	}
	return v
}

// hasEnded reports whether a merged pull request is not shown again in a view's place. It is final there, or it
// had finished everywhere before that environment was added or got its name back.
func hasEnded(v view, states []PullState) bool {
	last, shown := StateAt(states, v.at.Env.Name, v.at.Member)
	finished := len(states) > 0 && !slices.ContainsFunc(states, func(s PullState) bool { return !s.finished() })
	return isFinal(last) || finished && (!shown && v.predates || last.Former && slices.ContainsFunc(states, isFinal))
}

func (r *Reconciler) saveStates(ctx context.Context, repo engine.Repo, change engine.Change, views []view, before []PullState) error {
	states := make([]PullState, 0, len(views))
	for _, v := range views {
		state := PullState{
			Env: v.at.Env.Name, Member: v.at.Member, WithEnv: v.at.WithEnv, Head: change.Head, BaseBranch: change.BaseBranch,
			Verdict: note.Verdict(v.note), PlanID: v.plan.ID, RunID: v.runID, Done: v.done, Former: v.former, Execution: v.at.Env.Execution,
			Superseded: v.standing.State == standing.Superseded, Result: v.standing.State,
		}
		if len(v.statuses) > 0 {
			state.Status = v.statuses[0].description
		}
		if change.State == engine.Open {
			state.Planning, state.Gate = v.plan.ID == 0 && v.note.LogURL != "", askedGate(v.note)
		}
		states = append(states, state)
	}
	for _, old := range before {
		if _, found := StateAt(states, old.Env, old.Member); !found {
			states = append(states, old)
		}
	}
	for i := range states {
		states[i].Title, states[i].Author, states[i].Fork, states[i].Closed = change.Title, change.Author.Login, change.Fork, change.State != engine.Open
	}
	if slices.Equal(states, before) {
		return nil
	}
	return posting.Save(ctx, r.Poster.Posts, repo, StatesTarget(change.Number), states)
}

// withFormer adds a view for each place that the pull request no longer concerns, such as
// after a change of its base branch. A status cannot be deleted, so it is replaced once.
func withFormer(views []view, before []PullState, change engine.Change) []view {
	all := slices.Clone(views)
	for _, old := range before {
		ended := old.finished() && change.State == engine.Merged // its result stays true
		if ended || slices.ContainsFunc(views, func(v view) bool { return v.isAt(old.Env, old.Member) }) {
			continue
		}
		state := note.Success // a place that was removed must not block the merge
		if old.BaseBranch != change.BaseBranch {
			state = note.Pending
		}
		why := "not planned for pull requests into " + change.BaseBranch
		if change.State == engine.Merged && old.BaseBranch == change.BaseBranch {
			why = "no longer declared for " + change.BaseBranch + "; if it was renamed, see its new name"
		}
		v := progressView(old.place(), project.StagePlan, state, note.Description(why))
		v.former, v.done = true, true
		reused := slices.ContainsFunc(views, func(other view) bool {
			name := v.at.Context(project.StagePlan)
			return other.at.Context(project.StagePlan) == name || combinedPlace(other.at).Context(project.StagePlan) == name
		})
		if reused || old.Former || old.Head != change.Head {
			v.statuses = nil
		}
		all = append(all, v)
	}
	return all
}

// RestoreNotes reconciles a pull request whose note was deleted. listed are its comments.
func RestoreNotes(ctx context.Context, r *Reconciler, client *repository.Client, number int, listed []forges.Comment) error {
	states, err := PullStates(ctx, r.Poster.Posts, client.Repo, number)
	for _, state := range states {
		if err != nil || state.Done {
			continue
		}
		var deleted bool
		if deleted, err = posting.ForgetDeleted(ctx, r.Poster, client, number, project.NoteMarker(state.Env, state.Member), listed); deleted {
			err = errors.Join(err, r.raise(ctx, client.Repo, PullOf(number)))
		}
	}
	return err
}
