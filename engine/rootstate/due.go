package rootstate

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
)

// Approval is an approval that the next apply would read.
type Approval struct {
	// ID is stored in the ledger; see ShortHash. Timestamp is "" for the approval of a merge.
	ID, Timestamp string
	// Roots are the only roots that the approval can let start. It is nil if they are not known.
	Roots []string
	// Hotfix reports that the approval would end a wait for earlier environments.
	Hotfix bool
}

// ShortHash returns the hash by which the ledger remembers an approval or a [News].
func ShortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// News is what has happened since the last apply of a commit stopped.
type News struct {
	// Approvals has the ID of every approval, old or new.
	Approvals []string

	commit string
	// known reports that the last apply has recorded which approvals it read.
	known bool
	// approved reports that an approval which the last apply did not read could let a root start. newest is the time of
	// the newest approval, read or not.
	approved bool
	newest   string
	hotfix   bool // one of the unread approvals is for a hotfix
	// released are the roots whose freeze or wait has ended.
	released []string
}

// StoppedAt reports whether the last apply was of a commit, and left some roots.
func (e Env) StoppedAt(commit string) bool { return e.Holds.Commit == commit }

// IsUnread reports whether the last apply stopped at a commit without having read an approval.
func (e Env) IsUnread(commit, approval string) bool {
	return e.StoppedAt(commit) && !slices.Contains(e.Holds.Seen, approval)
}

// Awaited returns the merges that stopped roots wait for an earlier environment to apply.
func (e Env) Awaited() (commits []string) {
	for _, stop := range e.Holds.Stopped {
		commits = lists.Union(commits, stop.Merges)
	}
	return commits
}

// News returns what has changed since the last apply of a commit stopped: new approvals, and freezes or waits that have
// ended. earlier must cover the commits from [Env.Awaited].
func (e Env) News(commit string, approvals []Approval, earlier Chain, now time.Time) News {
	n := News{commit: commit, known: e.StoppedAt(commit)}
	isStopped := func(root string) bool { return e.Holds.Stopped[root].Cause != "" }
	for _, a := range approvals {
		n.Approvals = append(n.Approvals, a.ID)
		n.newest = max(n.newest, a.Timestamp)
		unread := e.IsUnread(commit, a.ID)
		helps := a.Roots == nil || slices.ContainsFunc(a.Roots, isStopped)
		if !n.known || (unread && helps) {
			n.approved = true
		}
		if unread && a.Hotfix {
			n.hotfix = true
		}
	}
	if !n.known {
		return n
	}
	for _, name := range slices.Sorted(maps.Keys(e.Holds.Stopped)) {
		root := e.Root(name)
		checkedByUser := root.Stop.Cause.Lost() && !slices.Contains(e.Lost(), name)
		if root.isReleased(earlier, now) || checkedByUser {
			n.released = append(n.released, name+e.releaseOf(name))
		}
	}
	return n
}

// releaseOf returns a text that identifies the event which ended a root's stop. Without it, a second unfreeze at the same
// commit would have the same [record.Mark] as the first, and start no job.
func (e Env) releaseOf(name string) string {
	stop := e.Root(name).Stop
	if stop.Cause != record.Frozen {
		return stop.By + stop.Until.String() + strings.Join(stop.Merges, "")
	}
	for _, act := range slices.Backward(e.Holds.Acts) {
		if act.Ends && (record.Hold{Members: act.Members}).Has(name) {
			return " unfrozen " + act.At.String()
		}
	}
	return " unfrozen"
}

// isReleased reports whether the freeze or the wait that stopped a root has ended, or has a new end.
func (r Root) isReleased(earlier Chain, now time.Time) bool {
	if r.Stop.Cause == record.After {
		stop := earlier.stop(r.Stop.Merges, now)
		return stop.By != r.Stop.By || !stop.Until.Equal(r.Stop.Until)
	}
	return r.Stop.Cause == record.Frozen && r.Freeze == nil
}

// unblocks reports whether another apply could get further.
func (n News) unblocks() bool { return n.approved || len(n.released) > 0 }

// Repeats reports whether another apply of the commit would only repeat the last one.
func (n News) Repeats() bool { return n.known && !n.unblocks() }

// Resumes reports whether a server should apply again although no gate of its stored run has opened. If roots advance
// separately, any new approval is a reason to, because the stored run does not know the gates of earlier runs.
func (n News) Resumes(byRoot bool) bool {
	newApproval := n.hotfix || (byRoot && n.approved)
	return n.known && (len(n.released) > 0 || newApproval)
}

// Mark returns what a job records when it starts, so that the same news starts no second job.
func (n News) Mark() record.Mark {
	return record.Mark{Version: record.Version, Commit: n.commit, News: ShortHash(fmt.Sprint(n.Approvals, n.released))}
}

// requested is the value of Mark.Approvals when a user has asked for an apply.
const requested = -1

// RequestMark returns the mark that makes the apply of a commit due until a job runs it.
func RequestMark(commit string) record.Mark {
	return record.Mark{Version: record.Version, Commit: commit, Approvals: requested}
}

// Due returns the facts that decide whether an unapplied green commit needs another apply job. last is the mark of
// the last job, or nil.
func (e Env) Due(n News, last *record.Mark) reconcile.Apply {
	apply := reconcile.Apply{Unapplied: true}
	switch {
	case last != nil && last.Commit == n.commit:
		apply.Last = reconcile.Stopped
		apply.Requested = last.Approvals == requested
		apply.Changed = n.unblocks() && last.News != n.Mark().News
	case e.Attempted() == n.commit: // a server stores no record.Mark
		apply.Last = reconcile.Stopped
		apply.Changed = n.unblocks() && (n.known || n.newest > e.Attempt.StartedAt)
	}
	return apply
}
