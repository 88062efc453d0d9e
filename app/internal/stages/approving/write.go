package approving

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// preparedApproval is a checked approval that is about to be written.
type preparedApproval struct {
	approval gate.Approval
	lines    []gate.Record // of its op
	files    []ledger.File // the plan that it approves
	// finish may sign the ledger record. It is nil for an approval from the forge.
	finish func(gate.Record) (gate.Record, error)
}

// write appends the approval that prepare returns, if any. prepare runs again if the ledger moves.
// fetched says that the caller has just fetched the ledger.
func write(ctx context.Context, st *stage.Stage, client *repository.Client, projectName string, fetched bool, prepare func(*ledger.Snapshot) (*preparedApproval, error)) (ledger.Written, error) {
	defer repository.SetSnapshot(client, nil)
	update := client.Ledger.Update
	if fetched {
		update = client.Ledger.UpdateFetched
	}
	return update(ctx, "Gate resolution record", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		e, err := prepare(snap)
		if err != nil || e == nil {
			return nil, err
		}
		if err := checkReason(e.approval); err != nil {
			return nil, err
		}
		line, err := gate.NewResolution(e.approval, e.lines, st.Now())
		switch {
		case err != nil && e.finish != nil:
			err = &repository.Refusal{Message: err.Error()}
		case e.finish != nil:
			line, err = e.finish(line)
		default:
			line = repository.Confirm(client, projectName, line)
		}
		if err != nil {
			return nil, err
		}
		return append(e.files, ledger.File{Path: gate.Path(project.LedgerPrefix(projectName), line.Op), Content: line.Line(), Append: true}), nil
	})
}

// checkReason refuses the approval of a hotfix that gives no reason.
func checkReason(a gate.Approval) error {
	if !project.IsHotfixGate(a.Gate) || a.Waives != "" {
		return nil
	}
	if reason := strings.TrimSpace(a.Note); reason == "" || reason == report.ReasonPlaceholder {
		return ErrNoReason
	}
	return nil
}

// ErrNoReason refuses the approval of a hotfix that does not say why it cannot wait.
var ErrNoReason = repository.Refusef("not recorded: a hotfix needs a reason; end the line with --reason and your own words, not WHY")

// ForgeApproval is an approval by a comment or a review.
type ForgeApproval struct {
	gate.Approval

	Project string
	// Document is nil if a job made the plan. ShownSources is the hash that the approver was shown.
	Document     *changeset.Document
	Shown        guards.Shown
	ShownSources string
	// Scope is zero unless the gate is that of an apply.
	Scope applygates.Scope
}

// checkRevocations returns a *RevokedError if the gate, or a merge that it is about, was revoked after the
// approval was written. lines are those of its op.
func (in ForgeApproval) checkRevocations(snap *ledger.Snapshot, lines []gate.Record) error {
	if revoked := gate.RevokedSince(lines, in.Op, in.Gate, in.Env, in.At); revoked != nil {
		return &RevokedError{*revoked}
	}
	for _, op := range in.Scope.Related(0).Ops {
		related, err := guards.GateLines(snap, project.LedgerPrefix(in.Project), op)
		if err != nil {
			return err
		}
		for _, l := range related {
			if in.Scope.RevokesUnread(l, in.Act) {
				return &RevokedError{l}
			}
		}
	}
	return nil
}

// RevokedError refuses an approval that was written before a revocation.
type RevokedError struct{ gate.Record }

func (e *RevokedError) Error() string { return e.Op + " " + e.Gate + " was revoked by " + e.RevokedBy }

// FromForge writes an approval, unless its comment is already on the ledger. It returns a
// *repository.Refusal if the digest alone does not identify the plan.
func FromForge(ctx context.Context, st *stage.Stage, client *repository.Client, in ForgeApproval) error {
	prefix := project.LedgerPrefix(in.Project)
	return repository.Pushed(write(ctx, st, client, in.Project, false, func(snap *ledger.Snapshot) (*preparedApproval, error) {
		lines, err := guards.GateLines(snap, prefix, in.Op)
		isThisAct := func(l gate.Record) bool {
			sameComment := l.IsResolution() && l.Origin == in.Origin && l.URL == in.URL
			sameSubject := l.Gate == in.Gate && l.Waives == in.Waives && digest.Same(l.PlanDigest, in.Digest)
			return sameComment && sameSubject
		}
		if err != nil || slices.ContainsFunc(lines, isThisAct) {
			return nil, err
		}
		if err := in.checkRevocations(snap, lines); err != nil {
			return nil, err
		}
		e := &preparedApproval{approval: in.Shown.Bind(in.Approval), lines: lines}
		if in.Document != nil {
			e.files, e.approval.Sources, err = guards.ApprovalFiles(prefix, in.Document, in.Shown)
			return e, err
		}
		// The plan was made in CI. An apply job stores its plan on the ledger, but a plan job cannot.
		_, sources, err := guards.WaitingFor(snap, prefix, in.Approval)
		e.approval.Sources = cmp.Or(sources, in.ShownSources)
		return e, err
	}))
}

// Revocation voids the approvals at a gate. Prefix is the workspace project's directory on the ledger.
type Revocation struct {
	gate.Act

	Prefix string
}

// Revoke appends revocations in one commit. It skips those whose URL is already on the ledger.
func Revoke(ctx context.Context, st *stage.Stage, client *repository.Client, all ...Revocation) (ledger.Written, error) {
	defer repository.SetSnapshot(client, nil)
	return client.Ledger.Update(ctx, "Pending gate record", func(snap *ledger.Snapshot) (files []ledger.File, _ error) {
		for _, r := range all {
			lines, err := guards.GateLines(snap, r.Prefix, r.Op)
			if err != nil {
				return nil, err
			}
			if gate.Revoked(lines, r.Act) {
				continue
			}
			line, err := gate.NewRevocation(r.Act, lines, st.Now())
			if err != nil {
				return nil, err
			}
			files = append(files, ledger.File{Path: gate.Path(r.Prefix, r.Op), Content: line.Line(), Append: true})
		}
		return files, nil
	})
}
