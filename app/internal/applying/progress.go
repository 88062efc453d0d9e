package applying

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// storeStops records why an apply that did not start has ended.
func storeStops(ctx context.Context, in ApplyInput, a *Apply, now time.Time) error {
	if s := a.Report.Status; s == report.Nothing || a.Report.Refusal == report.NotGreen || a.Range == nil || WaveSkipped(a) {
		return nil
	}
	return repository.Pushed(in.Site.Ledger.Update(ctx, "Stopped members", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return a.holdsFiles(snap, a.finalStops(false), nil, now)
	}))
}

// holdsFiles stores the stops of a green commit's apply. It ends the holds of the other members, and
// holds those that the run has cancelled, failed or sent to a round.
func (a *Apply) holdsFiles(snap *ledger.Snapshot, stops map[string]record.Stop, cancelled error, now time.Time) ([]ledger.File, error) {
	if a.Correction != nil {
		return nil, nil
	}
	return repository.HoldsFiles(snap, a.Prefix, a.Policy.Env.Name, func(h *record.Holds) {
		if h.Stopped, h.Commit, h.Seen = stops, a.Report.Head, a.Seen; len(stops) == 0 && a.Set != nil {
			h.Commit, h.Seen = "", nil
		}
		if a.Retry {
			h.Release(nil, record.Cancelled, record.Failed)
		}
		for _, hold := range h.Holds {
			ended := slices.DeleteFunc(slices.Clone(hold.Members), func(name string) bool { return stops[name].Cause != "" })
			if hold.Cause != record.Frozen && len(ended) > 0 {
				h.Release(ended, hold.Cause)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(stops)) {
			hold := record.Hold{Cause: stops[name].Cause, Members: []string{name}, Timestamp: gate.Timestamp(now)}
			switch {
			case a.Passes() == nil || a.Stops[name].Cause != "": // the run did nothing to it
				continue
			case hold.Cause == record.Cancelled:
				hold.Reason = "was " + cancelled.Error()
			case hold.Cause == record.Failed && a.byRoot():
				hold.Reason, hold.Source = "failed", a.Set.Sources[name]
			case hold.Cause == record.ReadChanged && a.byRoot(): // its round may be approved before this is stored
				hold.Reason, hold.Timestamp = "stopped because an output that it reads changed", a.StartedAt
			default:
				continue
			}
			h.Release(hold.Members, record.Cancelled, record.Failed, record.ReadChanged)
			h.Add(hold)
		}
	})
}

// partFiles records an apply by root that left some members behind, and moves the others ahead.
func (a *Apply) partFiles(snap *ledger.Snapshot, stops map[string]record.Stop, now time.Time) ([]ledger.File, error) {
	env, behind := a.Policy.Env.Name, slices.Sorted(maps.Keys(stops))
	part := a.applyRecord(record.ViaNothing, now)
	if len(a.usedApprovers()) > 0 {
		part = a.applyRecord(a.State.Via, now)
	}
	part.Members = slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool { return stops[name].Cause != "" })
	a.Pending = a.carried(behind...)
	part.Behind, part.Pending = behind, a.Pending
	parts, partsErr := repository.ReadParts(snap, a.Prefix, env, part.Commit)
	_, applied, err := repository.ReadProgress(snap, a.Prefix, env)
	if err := errors.Join(partsErr, err); err != nil {
		return nil, err
	}
	if n := len(parts); n > 0 && (len(part.Members) == 0 || slices.Equal(parts[n-1].Members, part.Members)) && slices.Equal(parts[n-1].Behind, behind) {
		return nil, nil
	}
	ahead := map[string]string{}
	maps.Copy(ahead, a.Ahead)
	for _, name := range a.Members {
		if stops[name].Cause == "" {
			ahead[name] = part.Commit
		}
	}
	roots := ledger.File{Path: record.BasePath(a.Prefix, env), Content: record.FirstRoots{Base: record.Base{Env: env, Commit: part.Base}, Ahead: ahead}.JSON()}
	if applied != nil {
		applied.Ahead = ahead
		roots = ledger.File{Path: record.GreenApplyPath(a.Prefix, env), Content: applied.JSON()}
	}
	files := []ledger.File{roots, {Path: record.PartPath(a.Prefix, env, part.Commit, len(parts)+1), Content: part.JSON()}}
	if part.Via == record.ViaNothing {
		return files, nil
	}
	stored := a.storable()
	plan, _, err := gating.ApprovalFiles(a.Prefix, stored.Document, stored.Shown())
	return append(files, plan...), err
}

// EndHold ends the holds after a cancel or a failure, because a person has asked for an apply.
func EndHold(ctx context.Context, site *repository.Site, member, env string) error {
	return repository.EditHolds(ctx, site, "Apply requested", project.LedgerPrefix(member), env, func(h *record.Holds) {
		h.Release(nil, record.Cancelled, record.Failed)
	})
}
