package repository

import (
	"slices"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// ReadRepairs returns all repairs of a project, oldest first.
func ReadRepairs(snap *ledger.Snapshot, prefix string) (all []record.Repair, _ error) {
	for {
		next, err := read(snap, record.RepairPath(prefix, len(all)+1), record.ParseRepair)
		if err != nil || next == nil {
			return all, err
		}
		all = append(all, *next)
	}
}

// OpenRepairs returns the repairs of an environment that have not ended, oldest first.
func OpenRepairs(snap *ledger.Snapshot, prefix, env string) (open []record.Repair, _ error) {
	records, err := ReadHolds(snap, prefix, env)
	for _, n := range records.Holds.Repairs {
		r, err := read(snap, record.RepairPath(prefix, n), record.ParseRepair)
		if err != nil {
			return nil, err
		}
		if r != nil && r.Open() && r.Number == n && r.Env == env {
			open = append(open, *r)
		}
	}
	return open, err
}

// OpenRepairOf returns the repair that an op names, or nil if it has ended or never existed.
func OpenRepairOf(snap *ledger.Snapshot, op string) (*record.Repair, error) {
	r, err := read(snap, record.RepairPath(project.LedgerPrefix(project.ProjectOfOp(op)), project.RepairOf(op)), record.ParseRepair)
	if err != nil || r == nil || !r.Open() {
		return nil, err
	}
	return r, nil
}

// RepairFiles returns the ledger files that store a repair.
func RepairFiles(snap *ledger.Snapshot, prefix string, r record.Repair) ([]ledger.File, error) {
	return update(ReadHolds, prefix, r.Env, func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		h := &env.Holds
		h.Repairs = slices.DeleteFunc(h.Repairs, func(n int) bool { return n == r.Number })
		if r.Open() {
			h.Repairs = append(h.Repairs, r.Number)
			slices.Sort(h.Repairs)
		}
		return []ledger.File{{Path: record.RepairPath(prefix, r.Number), Content: r.JSON()}}, nil
	})(snap)
}
