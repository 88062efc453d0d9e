package pullview

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
)

// UnmarshalJSON reads a stored state of any release.
func (p *PullState) UnmarshalJSON(data []byte) error {
	type fields PullState // without this method
	var stored fields
	if err := json.Unmarshal(data, &stored); err != nil {
		return err
	}
	*p = PullState(stored).Completed()
	return nil
}

// Completed fills in the result and the row of a state from its text, which is all that earlier releases stored.
func (p PullState) Completed() PullState {
	if strings.HasPrefix(p.Status, "superseded: reverted or overwritten") {
		p.Superseded = true
	}
	p.Result = cmp.Or(p.Result, p.inferredResult())
	if p.Row.Phase == "" {
		p.Row = note.Row{Phase: p.inferredPhase(), State: note.Text(p.Verdict)}
		p.RowInferred = true
	}
	return p
}

func (p PullState) inferredResult() mergestatus.State {
	switch {
	case strings.HasPrefix(p.Status, "applied"), p.Status == NothingToApply && p.RunID != 0:
		return mergestatus.Applied
	case strings.HasPrefix(p.Status, "left out: "):
		return mergestatus.LeftOut
	case p.Superseded:
		return mergestatus.Superseded
	}
	return ""
}

func (p PullState) inferredPhase() note.Phase {
	switch {
	case p.Status == NothingToApply, strings.HasPrefix(p.Status, "nothing to plan"):
		return note.PhaseUnchanged
	case p.Done && p.Result == mergestatus.Applied:
		return note.PhaseApplied
	case p.Done && p.Result == mergestatus.Superseded:
		return note.PhaseSuperseded
	case p.Done:
		return note.PhaseEnded
	case p.Gate.Approve != "":
		return note.PhaseApproval
	}
	return note.PhasePending
}
