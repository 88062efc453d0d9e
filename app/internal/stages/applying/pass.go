package applying

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Pass is a set of roots that are planned together, with its approvals and progress. The main pass plans every
// selected root. A later pass plans roots again, with the outputs that earlier passes produced.
type Pass struct {
	Set   *planning.PlanSet `json:"set,omitempty"`
	State run.State         `json:"state"`
	// Covering maps each approved plan, by history.KeyOf, to the roots that it covers. Opened lists the
	// gates that let the pass apply. All these approvals are checked again before each step.
	Covering map[string][]string `json:"covering,omitempty"`
	Opened   []Opened            `json:"gates,omitempty"`
	// Round and Wave number the pass's round or gated wave; 0 means none.
	Round int `json:"round,omitempty"`
	Wave  int `json:"wave,omitempty"`
	// ApprovedBy are the users who opened the gate of that round or wave.
	ApprovedBy []string `json:"approvedBy,omitempty"`
	// Moved has, by root, the upstream outputs that changed after its previous plan.
	Moved map[string][]run.InputRead `json:"moved,omitempty"`
}

// Opened identifies the approval at a gate that let a pass apply.
type Opened struct {
	// Op is set if it differs from the apply's. Base is the base gate of a round or wave.
	Op     string        `json:"op,omitempty"`
	Base   string        `json:"base,omitempty"`
	Gate   string        `json:"gate"`
	Digest digest.Digest `json:"digest"`
	// Sources is the hash that the opening approval named. Later checks need an approval of the same.
	Sources string `json:"sources,omitempty"`
}

// opOf returns the name under which the ledger records one of the apply's gates.
func (a *Apply) opOf(g Opened) string { return cmp.Or(g.Op, a.Op) }

// newState returns the initial progress of a set, with every root pending.
func (a *Apply) newState(set *planning.PlanSet, d digest.Digest) (run.State, error) {
	return run.New(run.Config{
		Commit: a.Commit, Base: a.Base, Env: a.Policy.Env.Name, Project: a.Project, Digest: d,
		Waves: set.Selection.Waves, DependsOn: set.DependsOn, Units: set.Units, Positions: set.Positions, Links: a.strategy().links(a, set),
	})
}

// current returns the pass being executed.
func (a *Apply) current() *Pass {
	if n := len(a.Later); n > 0 {
		return a.Later[n-1]
	}
	return &a.Pass
}

// Passes are the states of every pass, none before the main one starts.
func (a *Apply) Passes() run.Passes {
	if len(a.State.Members) == 0 {
		return nil
	}
	out := run.Passes{&a.State}
	for _, p := range a.Later {
		out = append(out, &p.State)
	}
	return out
}

// Further returns the plans after the main pass: the later passes, then the gates of components and roots.
func (a *Apply) Further() []*Pass {
	passes := slices.Clone(a.Later)
	for _, g := range slices.Concat(a.Gates.componentGates(), a.Gates.OfKind(applygates.Root)) {
		passes = append(passes, g.Part)
	}
	return passes
}

// AllPasses returns the main pass and the later ones, whether or not they have started.
func (a *Apply) AllPasses() []*Pass { return slices.Concat([]*Pass{&a.Pass}, a.Later) }

// begin makes a pass the current one, and stores the apply.
func (ex *execution) begin(ctx context.Context, p *Pass) error {
	maps.DeleteFunc(ex.uncovered, func(name string, _ *planning.Uncovered) bool { return p.Set.Members[name] != nil })
	if ex.apply.current() != p { // a round or a wave was appended when its gate was checked
		ex.apply.Later = append(ex.apply.Later, p)
	}
	ex.pass = p
	return save(ctx, ex.in.Journal, ex.apply)
}

// admitPass reports whether the gate of a round or a wave is open. It adds p to the apply either way; if the gate is
// closed, all of p's roots wait.
func (ex *execution) admitPass(ctx context.Context, g applygates.Gate, p *Pass) (open bool, err error) {
	a := ex.apply
	g.Digest, err = changeset.WaveDigest(p.Set.Document.Members)
	if err != nil {
		return false, err
	}
	p.State, err = a.newState(p.Set, g.Digest)
	if err != nil {
		return false, err
	}
	p.State.Via = record.ViaGate
	description := fmt.Sprintf("%s %d of %s: %s", g.Kind, g.Number, a.title(), strings.Join(p.State.Order, ", "))
	open, err = ex.asker().opens(ctx, request{GatedPlan: GatedPlan{Gate: g, Plan: p.Set, Pass: p}, description: description})
	if err != nil || open {
		return open, err
	}
	for _, member := range p.State.Order {
		if err := p.State.HoldBack(member, p.Moved[member]); err != nil {
			return false, err
		}
	}
	return false, nil
}

// passes executes the current pass and all following ones.
func (ex *execution) passes(ctx context.Context) error {
	for {
		steps, err := ex.executor()
		if err != nil {
			return err
		}
		if err := steps.Run(ctx, ex.mayStart); err != nil {
			return err
		}
		// A stopping server still records an apply whose last step has ended.
		if err := ex.holdStaleReaders(context.WithoutCancel(ctx)); err != nil {
			return err
		}
		next, err := ex.nextPass(ctx)
		if err != nil || next == nil {
			return err
		}
		if err := ex.begin(ctx, next); err != nil {
			return err
		}
	}
}

// checkPass returns why an approval of the pass is no longer valid, or "".
func (ex *execution) checkPass(ctx context.Context, snap *ledger.Snapshot) (string, error) {
	if revoked, err := revokedSince(ex.apply, snap, ex.unfinished()); err != nil || revoked != "" {
		return revoked, err
	}
	return ex.checkPassBy(ctx, ex.asker(), snap)
}

// checkPassBy checks again the approvals that the pass relies on, by the policy of k.
func (ex *execution) checkPassBy(ctx context.Context, k asker, snap *ledger.Snapshot) (string, error) {
	return k.checkApprovals(ctx, snap, ex.pass.Opened, ex.pass.Set, func(merge string) bool {
		return slices.ContainsFunc(ex.pass.Covering[merge], func(member string) bool { return !ex.pass.State.Members[member].Status.Final() })
	})
}
