package applying

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Changes is what has happened since the last apply of a commit stopped.
type Changes struct {
	// approvals identifies all that the apply includes, and unread those that the last one did not read.
	approvals, unread []string
	// released are the members whose freeze or wait has ended.
	released []string
	// known reports that the last apply has recorded what it read. newest is the time of the commit's newest approval.
	known  bool
	newest string
}

// Any reports whether another apply could get further.
func (c Changes) Any() bool { return len(c.unread)+len(c.released) > 0 }

func (c Changes) hash() string { return shortHash(fmt.Sprint(c.approvals, c.released)) }

func shortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// News reads from the ledger what has changed since the last apply of a target.
func News(snap *ledger.Snapshot, t Target, now time.Time) (Changes, error) {
	a, err := FromLedger(snap, t)
	if err != nil {
		return Changes{}, err
	}
	return a.news(snap, t, now)
}

func (a *Apply) news(snap *ledger.Snapshot, t Target, now time.Time) (c Changes, err error) {
	env := t.Policy.Env.Name
	atGates := map[string]gate.Record{}
	for _, m := range a.Merges {
		if m.Approved != nil && !m.Provisional {
			c.approvals = append(c.approvals, shortHash(m.Commit))
		}
	}
	for i, row := range a.Report.Green.Merges {
		lines, err := a.earlierLines(snap, i)
		if i == 0 {
			lines, err = gating.GateLines(snap, t.Prefix, project.OpGreen(row.Commit, t.member))
		}
		if err != nil {
			return c, err
		}
		for n, l := range lines {
			if l.IsResolution() && cmp.Or(l.Environment, env) == env && project.DriftOf(l.Gate) == 0 {
				id := shortHash(fmt.Sprint(l.Op, n, i == 0))
				c.approvals, c.newest, atGates[id] = append(c.approvals, id), max(c.newest, l.Timestamp), l
			}
		}
	}
	holds, err := repository.ReadHolds(snap, t.Prefix, env)
	if c.unread, c.known = c.approvals, holds.Commit == t.Commit; err != nil || !c.known {
		return c, err
	}
	c.unread = slices.DeleteFunc(lists.Without(c.approvals, holds.Seen), func(id string) bool {
		approval, found := atGates[id]
		return found && t.Policy.Env.ByRoot && onlyApplied(gating.ApprovedDocument(snap, t.Prefix, approval), holds)
	})
	for _, name := range slices.Sorted(maps.Keys(holds.Stopped)) {
		then := holds.Stopped[name]
		ended := then.Cause == record.Frozen && holds.Freeze(name) == nil
		if then.Cause == record.After {
			stop, err := afterStop(snap, t, then.Merges, now)
			if ended = stop.Cause == "" || !stop.Until.Equal(then.Until); err != nil {
				return c, err
			}
		}
		if ended {
			c.released = append(c.released, name+then.Until.String())
		}
	}
	return c, nil
}

// onlyApplied reports whether a plan, which may be nil, has no stopped member. Its approval lets nothing continue.
func onlyApplied(doc *changeset.Document, holds record.Holds) bool {
	return doc != nil && !slices.ContainsFunc(doc.Members, func(m changeset.Member) bool { return holds.Stopped[m.Member].Cause != "" })
}

// Resumable reports whether a freeze or a wait that stopped a target's last apply has ended. By root,
// it also reports a new approval, because a stored run does not know the gates of earlier runs.
func Resumable(ctx context.Context, client *repository.Client, t Target, now time.Time) (bool, error) {
	if t.holds.Commit != t.Commit {
		return false, nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	c, err := News(snap, t, now)
	return len(c.released) > 0 || t.Policy.Env.ByRoot && c.Any(), err
}

// readHolds notes what the apply has read, and ignores the holds of a commit that a person runs again.
// By root, a run may also follow another member's approval, which retries nothing.
func (a *Apply) readHolds(snap *ledger.Snapshot, in ApplyInput, t Target, now time.Time) error {
	c, err := a.news(snap, t, now)
	if err == nil {
		a.Holds, err = repository.ReadHolds(snap, t.Prefix, in.Env)
	}
	if a.Seen, a.Retry = c.approvals, a.attempted(); a.byRoot() {
		a.Retry = c.known && !c.Any() && in.Earlier == nil && !in.IfDue && in.Wave <= 1
	}
	if a.Retry {
		a.Holds.Release(nil, record.Cancelled, record.Failed)
	}
	return err
}
