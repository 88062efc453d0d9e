package commands

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
)

// codeRequest is an approve command with a short code.
type codeRequest struct{ *request }

// approveByCode approves the offer that the command's short code stands for, as its full line would.
func (q codeRequest) approveByCode(ctx context.Context, gates []openGate) (answer, error) {
	if q.Job != nil {
		return refusal(note.CodeWithoutServer, note.Refused{}), nil
	}
	named := q.withCode(gates)
	if len(named) == 0 {
		more, err := q.applyGates().requestedGates(ctx, q.change.Number)
		if err != nil {
			return answer{}, err
		}
		named = q.withCode(more)
	}
	if len(named) == 0 {
		return q.approveEarlierCode(ctx, gates)
	}
	if reconcile.Differ(linesOf(named)) {
		return q.refuseCode(ctx, note.AmbiguousCode, named[0])
	}
	return q.approveOffer(ctx, named[0])
}

func (q codeRequest) hasCode(env string, line report.Line) bool {
	return q.Codes(q.client.Repo).Of(env, line) == q.cmd.Code
}

func (q codeRequest) withCode(gates []openGate) []openGate {
	return slices.DeleteFunc(slices.Clone(gates), func(g openGate) bool { return !q.hasCode(g.policy.Env.Name, g.line) })
}

func linesOf(gates []openGate) (lines []report.Line) {
	for _, g := range gates {
		line := g.line
		line.Env = g.policy.Env.Name
		lines = append(lines, line)
	}
	return lines
}

// approveOffer continues as if the comment had the full line of a gate.
func (q codeRequest) approveOffer(ctx context.Context, g openGate) (answer, error) {
	q.cmd.Op = g.line.Op
	q.cmd.Gate = g.line.Gate
	q.cmd.Digest = g.line.Digest
	q.cmd.Sources = g.line.Sources
	return q.approveAmong(ctx, []openGate{g}, "")
}

// approveEarlierCode handles a code that none of the current gates has. If the code's plan no longer waits, the reply
// shows the one that has replaced it.
func (q codeRequest) approveEarlierCode(ctx context.Context, gates []openGate) (answer, error) {
	if len(gates) == 0 {
		return refusal(note.UnknownCode, note.Refused{}), nil
	}
	if q.aboutPull() {
		g, err := q.replacementOfCode(ctx, gates)
		if err != nil {
			return answer{}, err
		}
		return q.refuseCode(ctx, note.UnknownCode, g)
	}
	offer, err := q.applyGates().earlierOffer(ctx, q.hasCode)
	if err != nil {
		return answer{}, err
	}
	if offer.stillWaits {
		return q.approveOffer(ctx, offer.openGate)
	}
	samePlace := func(g openGate) bool {
		return g.policy.Env.Name == offer.policy.Env.Name && g.line.Project == offer.line.Project
	}
	return q.refuseCode(ctx, note.UnknownCode, gates[max(0, slices.IndexFunc(gates, samePlace))])
}

// replacementOfCode returns the gate of a pull request where an earlier plan had the command's code, or else the first.
func (q codeRequest) replacementOfCode(ctx context.Context, gates []openGate) (openGate, error) {
	for _, g := range gates {
		earlier, err := q.Store.Earlier(ctx, q.client.Repo, q.change.Number, g.policy.Env.Name, g.line.Project, g.line.Digest)
		hadCode := func(p hosting.Plan) bool { return q.hasCode(p.Env, q.pullGate(g.policy, p).line) }
		if err != nil || slices.ContainsFunc(earlier, hadCode) {
			return g, err
		}
	}
	return gates[0], nil
}

// refuseCode refuses the command, and offers the plan at g instead.
func (q codeRequest) refuseCode(ctx context.Context, kind note.Kind, g openGate) (answer, error) {
	offer := q.refusedAt(g)
	plan, err := q.planAt(ctx, g)
	offer.Plan = &plan
	return refusal(kind, offer), err
}

// requestedGates returns the gates that only a command which names them can reach: the hotfixes of the newest applies,
// and the replacements that were requested on one pull request.
func (f *applyGateFinder) requestedGates(ctx context.Context, number int) ([]openGate, error) {
	gates, err := f.offeredHotfixes(ctx)
	if err != nil {
		return nil, err
	}
	snap, err := f.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	for _, at := range f.places {
		repairs, err := repository.OpenRepairs(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		if err != nil {
			return nil, err
		}
		for _, r := range repairs {
			if r.PR != number {
				continue
			}
			more, err := f.repairGates(ctx, project.OpRepair(r.Number, at.Project))
			if err != nil {
				return nil, err
			}
			gates = append(gates, more...)
		}
	}
	return gates, nil
}

func (f *applyGateFinder) offeredHotfixes(ctx context.Context) (gates []openGate, _ error) {
	runs, err := f.newestRuns(ctx, f.client, f.branch, f.places)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		for _, g := range run.Apply.Gates.OfKind(applygates.Hotfix) {
			more, err := f.hotfixGates(ctx, report.Line{Op: g.Op, Gate: g.Name, Digest: g.Digest})
			if err != nil {
				return nil, err
			}
			gates = append(gates, more...)
		}
	}
	return gates, nil
}
