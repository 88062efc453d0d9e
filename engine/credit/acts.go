package credit

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Verb is the kind of an [Act].
type Verb string

// The verbs.
const (
	Approved Verb = "approved after the merge"
	Revoked  Verb = "approvals revoked"
	Frozen   Verb = "frozen"
	Unfrozen Verb = "unfrozen"
	Retried  Verb = "retried"
)

// Act is something that stopped a merge or let it continue. By is "" for a retry, because the ledger does not say.
type Act struct {
	At   time.Time
	Verb Verb
	By   string
}

// LaterOps returns the ops at whose gates the merge was approved after it had merged.
func (all Roots) LaterOps() (ops []string) {
	for _, c := range all {
		for _, a := range c.Approvals {
			if _, _, ofPull := project.PullOf(a.Op); !ofPull && a.Op != "" {
				ops = lists.Union(ops, []string{a.Op})
			}
		}
	}
	return ops
}

// Acts returns what was done to the merge's roots since it merged, oldest first. lines are the environment's lines in the
// gate files of its pull request and of [Roots.LaterOps].
func (all Roots) Acts(merged time.Time, freezes []record.FreezeAct, lines []gate.Record) (acts []Act) {
	for _, c := range all {
		for _, act := range slices.Concat(c.freezes(merged, freezes), c.laterApprovals(lines), revocations(merged, lines), c.retries()) {
			if !act.At.IsZero() && !slices.Contains(acts, act) {
				acts = append(acts, act)
			}
		}
	}
	slices.SortStableFunc(acts, func(a, b Act) int { return a.At.Compare(b.At) })
	return acts
}

func (c Credit) freezes(merged time.Time, all []record.FreezeAct) (acts []Act) {
	for _, f := range all {
		ofRoot := len(f.Members) == 0 || slices.Contains(f.Members, c.Root)
		if !ofRoot || f.At.Before(merged.Truncate(time.Second)) {
			continue
		}
		act := Act{At: f.At.UTC(), Verb: Frozen, By: f.By}
		if f.Ends {
			act.Verb = Unfrozen
		}
		acts = append(acts, act)
	}
	return acts
}

func (c Credit) laterApprovals(lines []gate.Record) (acts []Act) {
	for _, line := range lines {
		used := slices.ContainsFunc(c.Approvals, func(a record.UsedApproval) bool {
			atGate := a.Gate == "" || a.Gate == line.Gate
			return a.Op == line.Op && atGate && slices.Contains(a.By, line.ResolvedBy)
		})
		if used && !isOfPull(line) && line.IsResolution() && line.Waives == "" {
			acts = append(acts, Act{At: parseTime(line.Timestamp), Verb: Approved, By: line.ResolvedBy})
		}
	}
	return acts
}

func revocations(merged time.Time, lines []gate.Record) (acts []Act) {
	for _, line := range lines {
		at := parseTime(line.Timestamp)
		if line.RevokedBy != "" && isOfPull(line) && !at.Before(merged) {
			acts = append(acts, Act{At: at, Verb: Revoked, By: line.RevokedBy})
		}
	}
	return acts
}

func isOfPull(line gate.Record) bool {
	_, _, ofPull := project.PullOf(line.Op)
	return ofPull
}

func (c Credit) retries() (acts []Act) {
	for _, at := range c.Retries {
		acts = append(acts, Act{At: at, Verb: Retried})
	}
	return acts
}
