package drift

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// request is a correction that someone has asked for, and whose plan waits.
type request struct {
	number int
	// members are those in its plans. Nil means that a plan is not stored.
	members []string
}

// waitingRequests returns the requested drift corrections that wait at a gate. Call it before the check plans, because a
// later request may be for later drift.
func (in Input) waitingRequests(ctx context.Context) (all []request, _ error) {
	snap, err := in.Client.Ledger.Fetched(ctx)
	if err != nil {
		return nil, err
	}
	prefix := project.LedgerPrefix(in.Project)
	open, err := repository.OpenRepairs(snap, prefix, in.Env)
	for _, r := range open {
		lines, err := guards.GateLines(snap, prefix, project.OpRepair(r.Number, in.Project))
		if err != nil {
			return nil, err
		}
		if r.Drift && !r.InSync && len(lines) > 0 {
			all = append(all, request{number: r.Number, members: plannedMembers(snap, prefix, lines)})
		}
	}
	return all, err
}

func plannedMembers(snap *ledger.Snapshot, prefix string, lines []gate.Record) (members []string) {
	for _, l := range lines {
		if l.PlanDigest.IsZero() {
			continue
		}
		doc := guards.ApprovedDocument(snap, prefix, l)
		if doc == nil {
			return nil
		}
		members = append(members, applygates.MembersOf(doc)...)
	}
	return members
}

// needless returns the numbers of the requests whose members are all in sync.
func (r Result) needless(requests []request) (numbers []int) {
	for _, q := range requests {
		remains := func(m Member) bool {
			return m.Status != InSync && (q.members == nil || slices.Contains(q.members, m.Member))
		}
		if !slices.ContainsFunc(r.Members, remains) {
			numbers = append(numbers, q.number)
		}
	}
	return numbers
}

// endRequests marks requests as in sync. The host that applies then ends them, and says so on their pull
// requests. The lease prevents a running repair from overwriting the mark.
func (in Input) endRequests(ctx context.Context, st *stage.Stage, numbers []int) error {
	if len(numbers) == 0 {
		return nil
	}
	prefix := project.LedgerPrefix(in.Project)
	mark := func(snap *ledger.Snapshot) (files []ledger.File, _ error) {
		open, err := repository.OpenRepairs(snap, prefix, in.Env)
		for _, r := range open {
			if slices.Contains(numbers, r.Number) {
				r.InSync = true
				r.Seen = "" // so that the next job sees the request as changed
				files = append(files, ledger.File{Path: record.RepairPath(prefix, r.Number), Content: r.JSON()})
			}
		}
		return files, err
	}
	return st.WithLease(ctx, in.Client, in.Env, in.Project, func(*lease.Lease) error {
		return repository.Pushed(in.Client.Ledger.Update(ctx, "Repair", mark))
	})
}
