package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
)

// The judge in this file says why a change that was approved needs another approval.

const (
	withdrawn     = "Withdrawn approval"
	otherMerge    = "Unapproved merge"
	overlap       = "Overlapping change"
	unknownOutput = "Unknown output"
	outsideChange = "Change outside the repository"
	stoppedApply  = "Stopped apply"
	asAWhole      = "Applying as a whole"

	// These three are not accepted reasons for a second approval. untraced marks one that the real code avoids, by
	// tracing a plan's differences to other approved merges. The simulation does not model that.
	untraced      = "untraced"
	firstApproval = "first approval"
	noReason      = "no accepted reason"

	anyReason = "a second approval"
)

var acceptedReasons = []string{withdrawn, otherMerge, overlap, unknownOutput, outsideChange, stoppedApply, asAWhole}

// judgeAsks checks that each root at a gate has a reason to need an approval. If all roots apply together, one root's
// reason is enough for all.
func (w *world) judgeAsks(e *environment, c *commit, r *storedRun) {
	reasons := map[string]string{}
	for _, root := range r.gated() {
		if !w.isUpToDate(root, c) {
			reasons[root] = ask{w, e, c, root, r.side.Doc.EntriesOf(root), r.side.Sources[root]}.reason()
		}
	}
	explained := slices.ContainsFunc(slices.Collect(maps.Values(reasons)), func(why string) bool { return why != noReason })
	for _, root := range slices.Sorted(maps.Keys(reasons)) {
		switch why := reasons[root]; {
		case why != noReason:
			w.askAgain(root, why)
		case explained && !r.facts.ByRoot:
			w.askAgain(root, asAWhole)
		default:
			w.fault(root + " was approved, and waits for another approval for " + noReason)
		}
	}
}

// judgeRound counts a root's round as a second approval, if the change to the output that it reads was approved.
func (x *execution) judgeRound(root string) {
	k := ask{world: x.world, env: x.env, commit: x.commit, root: upstream[root][0]}
	if slices.ContainsFunc(k.merges(x.env.ranAt[root]+1), func(c *commit) bool { return c.changesOutput && len(k.approvalsOf(c)) > 0 }) {
		x.askAgain(root, unknownOutput)
	}
}

// askAgain counts each reason once in a history.
func (w *world) askAgain(root, why string) {
	if why == firstApproval || why == untraced {
		return
	}
	w.log = append(w.log, root+" needs a second approval: "+why)
	for _, event := range []string{why, anyReason} {
		if !slices.Contains(w.asked, event) {
			w.asked = append(w.asked, event)
			w.counts[event]++
		}
	}
}

// An ask is a request to approve one root's plan at a gate.
type ask struct {
	*world

	env    *environment
	commit *commit
	root   string
	due    []changeset.Entry
	code   string
}

// merges returns those that edit the root, from a position up to the commit that is to apply.
func (k ask) merges(first int) []*commit {
	return slices.DeleteFunc(slices.Clone(k.commits[first:]), func(c *commit) bool {
		return k.index(c.id) > k.index(k.commit.id) || !slices.Contains(inputs[k.root], c.changed)
	})
}

// approvalsOf returns the approvals whose plans of the root had a merge, also those that have been revoked.
func (k ask) approvalsOf(c *commit) []*approval {
	return slices.DeleteFunc(slices.Clone(k.env.approvals), func(m *approval) bool {
		below := slices.Contains(m.OnTopOf, c.id) && len(m.Doc.EntriesOf(k.root)) > 0
		return m.Sources[k.root] == "" || k.index(m.Commit) > k.index(k.commit.id) || !below && (m.AtGate || m.Commit != c.id)
	})
}

func (k ask) validOf(c *commit) []*approval {
	return slices.DeleteFunc(k.approvalsOf(c), func(m *approval) bool { return !m.valid || m.Timestamp < k.env.revoked[c.id].Timestamp })
}

func (k ask) reason() string {
	position := 0
	for i, c := range k.commits {
		if _, reached := k.env.reached[k.root][c.id]; reached {
			position = i
		}
	}
	approved := slices.DeleteFunc(k.merges(position+1), func(c *commit) bool { return len(k.approvalsOf(c)) == 0 })
	if len(approved) == 0 {
		return firstApproval
	}
	since := min(position, k.env.ranAt[k.root]) // lowered below to the oldest base of a needed plan
	var valid []*approval
	for _, c := range approved {
		its := k.validOf(c)
		if len(its) == 0 && !k.isUndone(c, since) {
			return withdrawn
		}
		if len(its) > 0 {
			since = min(since, k.index(its[len(its)-1].OnTopOf[0]))
		}
		valid = append(valid, its...)
	}
	if slices.ContainsFunc(k.merges(since+1), func(c *commit) bool {
		return len(k.validOf(c)) == 0 && !k.isUndone(c, since) && !k.isUnseenRevert(c, since)
	}) {
		return otherMerge
	}
	if len(valid) == 0 { // each approved merge is reverted
		return firstApproval
	}
	newest := slices.MaxFunc(valid, k.byAge)
	last := cmp.Or(k.lastPull(position), newest)
	switch {
	case newest.Timestamp < k.env.stopped[k.root]:
		return stoppedApply
	case !last.valid && len(last.Doc.EntriesOf(k.root)) > 0, k.readsRevoked(position+1, valid):
		return withdrawn
	case isHole(last.Side, k.root):
		return unknownOutput
	}
	for _, entry := range k.due {
		if why := k.unshown(entry, valid, since); why != "" {
			return why
		}
	}
	if newest.Sources[k.root] != k.code || k.byAge(last, newest) > 0 && last.Sources[k.root] != k.code {
		return untraced
	}
	if !k.env.byRoot && k.lacksAChange(newest) {
		return asAWhole
	}
	return noReason
}

// readsRevoked reports whether a merge that changed the output which this root reads was revoked after one of the valid
// approvals. It looks at the upstream's merges from position first on.
func (k ask) readsRevoked(first int, valid []*approval) bool {
	if len(upstream[k.root]) == 0 {
		return false
	}
	reader := k.root
	k.root = upstream[reader][0]
	return slices.ContainsFunc(k.merges(first), func(c *commit) bool {
		older := func(m *approval) bool { return m.Timestamp <= k.env.revoked[c.id].Timestamp }
		waited := func(m *approval) bool { return m.Commit == c.id && isHole(m.Side, reader) }
		return (c.changesOutput || slices.ContainsFunc(k.env.approvals, waited)) && slices.ContainsFunc(valid, older)
	})
}

func (k ask) byAge(a, b *approval) int {
	return slices.Index(k.env.approvals, a) - slices.Index(k.env.approvals, b)
}

// lastPull returns the approval of the newest pull request that planned the root, perhaps only as a reader, or nil.
func (k ask) lastPull(position int) *approval {
	for _, m := range slices.Backward(k.env.approvals) {
		if i := k.index(m.Commit); m.Sources[k.root] != "" && !m.AtGate && position < i && i <= k.index(k.commit.id) {
			return m
		}
	}
	return nil
}

func (k ask) lacksAChange(m *approval) bool {
	return slices.ContainsFunc(k.due, func(entry changeset.Entry) bool { return !k.isShown(m, entry) })
}

func (k ask) isShown(m *approval, entry changeset.Entry) bool {
	return slices.ContainsFunc(m.Doc.EntriesOf(k.root), func(shown changeset.Entry) bool {
		then := shown.Attributes[0]
		now := entry.Attributes[0]
		return shown.Address == entry.Address && then.Before.Equal(now.Before) && then.After.Equal(now.After)
	})
}

// unshown says why no valid approval has shown a change, or returns "" if one has.
func (k ask) unshown(entry changeset.Entry, valid []*approval, since int) string {
	edits := slices.DeleteFunc(k.merges(since+1), func(c *commit) bool { return c.changed != entry.Address })
	appliedSince := func(m *approval) bool { return m.cloud[k.root][entry.Address] != k.cloud[k.root][entry.Address] }
	switch {
	case slices.ContainsFunc(valid, func(m *approval) bool { return k.isShown(m, entry) }):
		return ""
	case entry.Address == output:
		return unknownOutput
	case entry.Address == "dns" && slices.ContainsFunc(valid, func(m *approval) bool { return m.lookup != k.lookup }):
		return outsideChange
	case k.env.failed[k.root]:
		return stoppedApply
	case slices.ContainsFunc(valid, func(m *approval) bool { return k.followsUp(m, entry) }):
		return untraced
	case len(edits) > 1, slices.ContainsFunc(valid, appliedSince):
		return overlap
	}
	return noReason
}

// followsUp reports whether approval m showed the same new value as entry, and was planned on top of the merge whose
// value is now deployed.
func (k ask) followsUp(m *approval, entry changeset.Entry) bool {
	applied := k.cloud[k.root][entry.Address]
	return k.commits[k.index(m.OnTopOf[0])].files[entry.Address] == applied && slices.ContainsFunc(m.Doc.EntriesOf(k.root), func(shown changeset.Entry) bool {
		return shown.Address == entry.Address && shown.Attributes[0].After.Equal(entry.Attributes[0].After)
	})
}

// reverts reports whether a merge exactly undoes an earlier one.
func (k ask) reverts(later, earlier *commit) bool {
	file := earlier.changed
	i := k.index(earlier.id)
	j := k.index(later.id)
	return j > i && later.changed == file && k.commits[j-1].files[file] == earlier.files[file] && later.files[file] == k.commits[i-1].files[file]
}

func (k ask) isUndone(c *commit, since int) bool {
	return slices.ContainsFunc(k.merges(since+1), func(later *commit) bool { return k.reverts(later, c) })
}

// isUnseenRevert reports whether c reverts a merge that the root has not applied, and that no approved plan of the root
// included without c.
func (k ask) isUnseenRevert(c *commit, since int) bool {
	return slices.ContainsFunc(k.merges(max(since, k.env.startedAt[k.root])+1), func(earlier *commit) bool {
		return k.reverts(c, earlier) && !slices.ContainsFunc(k.env.approvals, func(m *approval) bool {
			had := m.Commit == earlier.id && m.valid && len(m.Doc.EntriesOf(k.root)) > 0 || slices.Contains(m.OnTopOf, earlier.id)
			return m.Sources[k.root] != "" && had && m.Commit != c.id && !slices.Contains(m.OnTopOf, c.id)
		})
	})
}

// shares returns how many of n histories had a second approval, and for which reasons.
func shares(counts map[string]int, n uint64) string {
	text := "Histories with"
	for _, why := range append([]string{anyReason}, acceptedReasons...) {
		text += fmt.Sprintf(" %s: %d of %d (%.0f%%)\n ", why, counts[why], n, 100*float64(counts[why])/float64(n))
	}
	return strings.TrimSpace(text)
}

func TestTheManualHasTheAcceptedReasons(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../../docs/concepts/second-approvals.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, why := range acceptedReasons {
		if !strings.Contains(string(page), "\n| **"+why+"** |") {
			t.Errorf("its table lacks %q", why)
		}
	}
}
