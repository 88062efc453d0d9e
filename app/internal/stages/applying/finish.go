package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// finish records the result. A commit counts as applied only if every member applied or had no
// changes.
func (ex *execution) finish(ctx context.Context) error {
	a := ex.apply
	ctx = context.WithoutCancel(ctx)
	open, err := ex.lastGates(ctx)
	if err := errors.Join(err, ex.storeCommands(ctx), ex.storeAttempt(ctx, open && a.Passes().Complete())); err != nil {
		return err
	}
	if open && a.Passes().Complete() {
		if err := writeApplied(ctx, ex.Stage, ex.in.Site, a, ex.line, a.State.Via, ex.in.overlap.Lease); err != nil {
			return err
		}
	}
	a.conclude()
	a.Fresh = a.Fresh && runctl.Cancelled(ctx) == nil
	return ex.in.Journal.Save(ctx, a)
}

// conclude sets the report's final status.
func (a *Apply) conclude() {
	approveRoots := a.updateReport()
	a.Report.Message = a.endMessage(a.reportStops(), approveRoots)
	a.Fresh = a.needsFresh() && !a.outOfRetries()
}

// endMessage says why an apply that started has not finished. roots are the sentences about stopped roots.
func (a *Apply) endMessage(roots ...string) string {
	if a.needsFresh() && a.outOfRetries() {
		return a.retryLimitReason()
	}
	sentences := lists.Without(append([]string{a.Waits}, roots...), []string{""})
	return cmp.Or(a.Passes().Halted(), strings.Join(sentences, " "))
}

// needsFresh reports whether only a new plan can continue the apply.
func (a *Apply) needsFresh() bool {
	return a.endsWaiting() && a.Passes().Halted() != "" || a.hasUnknown()
}

// outOfRetries is true after more retries than members, which cannot make progress.
func (a *Apply) outOfRetries() bool { return a.Again >= len(a.State.Members) }

// MarkCancelled puts the reason first in the message of an incomplete apply, and prevents an automatic retry.
func MarkCancelled(a *Apply, cancelled error) {
	r := &a.Report
	if cancelled == nil || !a.Fresh && r.Status != report.Failed && r.Status != report.PlanFailed {
		return
	}
	if a.Fresh {
		a.Fresh, r.Status = false, report.Failed
	}
	a.Cancelled, r.Cancelled = cancelled.Error(), cancelled.Error()
	r.Message = a.withCancel(r.Message)
}

// withCancel starts a message with who cancelled a server's run, once.
func (a *Apply) withCancel(message string) string {
	if a.Cancelled == "" {
		return message
	}
	return strings.TrimSpace(a.Cancelled + ".\n\n" + strings.TrimPrefix(message, a.Cancelled))
}

// updateReport copies the current status of each member and gate into the report. It returns the message that
// asks for the approval of waiting roots.
func (a *Apply) updateReport() string {
	a.Report.Take(a.Passes())
	if a.endsWaiting() {
		a.Report.Status = report.Waiting
	}
	a.reportGroups()
	return a.reportGates()
}

// endsWaiting reports whether an apply that has started can do no more, and has neither failed nor finished.
func (a *Apply) endsWaiting() bool {
	passes := a.Passes()
	result, _ := passes.Done()
	return result == run.ResultWaiting || passes.Complete() && slices.ContainsFunc(a.ComponentGates, (*Pass).waits)
}

// SoFar returns the current report of a running apply.
func (a *Apply) SoFar() report.Report {
	now := *a
	now.Report.Members, now.Report.Rounds = slices.Clone(a.Report.Members), slices.Clone(a.Report.Rounds)
	now.updateReport()
	now.Report.Status = a.Report.Status
	return now.Report
}

// retryLimitReason returns why automatic retries stop.
func (a *Apply) retryLimitReason() string {
	var why []string
	passes := a.Passes()
	for _, name := range a.State.Order {
		if passes.Member(name).Status == run.Unknown {
			why = append(why, fmt.Sprintf("the outcome of the apply of %s is unknown", name))
		}
	}
	if halted := passes.Halted(); halted != "" {
		why = append(why, halted)
	}
	return fmt.Sprintf("stopped after %d consecutive applies: %s. Comment `chant apply`, or run this again, to start over",
		a.Again+1, strings.Join(why, "; "))
}

func (a *Apply) hasUnknown() bool {
	passes := a.Passes()
	for name := range a.State.Members {
		if passes.Member(name).Status == run.Unknown {
			return true
		}
	}
	return false
}

// applyRecord describes the apply for the ledger.
func (a *Apply) applyRecord(snap *ledger.Snapshot, via, timestamp string) record.Apply {
	done := record.Apply{
		Env: a.Policy.Env.Name, Commit: a.Report.Head, Base: a.Report.Base, Digest: a.Report.Digest,
		ApprovedBy: a.approvers(), Via: via, Timestamp: timestamp,
	}
	if tip := a.Policy.Env.DeclaredAt; tip != done.Commit {
		done.Rules = tip
	}
	if approved := a.Report.Approval.Approved; approved != nil && via == record.ViaGate {
		done.Digest = *approved
	}
	if via != record.ViaNothing {
		stored := a.storable(snap)
		done.Sources = stored.Side().Hash()
		done.Gates = PassedGates(a)
		if stored != a.Set {
			done.Digest = stored.Document.Digest
		}
	}
	return done
}

// storable returns the plan to record. By root it leaves out the members that seem to show a secret,
// so that the others can be audited. Only a gate covers such a member, and the record names that.
func (a *Apply) storable(snap *ledger.Snapshot) *planning.PlanSet {
	var refused []string
	for _, p := range a.RootGates {
		if gating.Refused(snap, a.Prefix, p.Set.Document, p.Set.Shown().Hash()) {
			refused = append(refused, gates.MembersOf(p.Set.Document)...)
		}
	}
	if !a.byRoot() || len(refused) == 0 && gating.Withheld(a.Set.Document) == "" {
		return a.Set
	}
	rest, err := a.Set.Only(slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool {
		own, err := a.Set.Only(a.Set.WithGroups([]string{name}))
		return err != nil || slices.Contains(refused, name) || gating.Withheld(own.Document) != ""
	}))
	if err != nil || len(rest.Members) == 0 {
		return a.Set // which is not stored
	}
	return rest
}

// AllWarnings returns the warnings of the apply and of the plans of all its passes, each once.
func (a *Apply) AllWarnings() []string {
	all := lists.Union(slices.Clone(a.Warnings), a.Report.Warnings)
	for i, p := range append([]*Pass{&a.Pass}, a.Later...) {
		if p.Set == nil {
			continue
		}
		// A warning about a plan on mocks or stand-ins would seem to be about the real plan that replaced it.
		details := p.Set.Details()
		maps.DeleteFunc(details, func(name string, _ report.Details) bool {
			return len(p.Set.Members[name].Unknown) > 0 && slices.ContainsFunc(a.Later[i:], func(later *Pass) bool { return later.Set != nil && later.Set.Members[name] != nil })
		})
		all = lists.Union(all, slices.Concat(p.Set.Warnings, report.Problems(details)))
	}
	return all
}

// reportGroups adds the group outcomes of all passes to the report.
func (a *Apply) reportGroups() {
	a.Report.Groups = nil
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
		if p.Set == nil {
			continue
		}
		for _, g := range p.Set.Groups {
			row := g.Row()
			for _, name := range g.Members {
				m := p.State.Members[name]
				switch ended := g.Ended[name]; {
				case ended != "":
					row.Outcome = append(row.Outcome, report.Outcome{Member: name, Status: ended})
				case m != nil && m.Status.Final() || p.State.Halted != "":
					row.Outcome = append(row.Outcome, report.Outcome{Member: name, Status: report.OutcomeNotStarted})
				}
			}
			a.Report.Groups = append(a.Report.Groups, row)
		}
	}
}
