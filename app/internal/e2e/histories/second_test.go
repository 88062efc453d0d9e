//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

const needless rule = "approved change waits for no accepted reason"

// A reason says why a change that was approved as its note asked may need another approval.
type reason string

const (
	withdrawn     reason = "Withdrawn approval"
	newPush       reason = "New push"
	otherMerge    reason = "Unapproved merge"
	overlap       reason = "Overlapping change"
	unknownOutput reason = "Unknown output"
	hiddenValue   reason = "Hidden value"
	outsideChange reason = "Change outside the repository"
	stoppedApply  reason = "Stopped apply"
	droppedTrial  reason = "Dropped trial"
	newRules      reason = "New rules"
	newName       reason = "New name"
	newHistory    reason = "Rewritten branch"
	asAWhole      reason = "Applying as a whole"
	planNotStored reason = "Plan not stored"

	// These two do not justify a second approval.
	firstApproval reason = "first approval"
	noReason      reason = "no accepted reason"
)

var acceptedReasons = []reason{
	withdrawn, newPush, otherMerge, overlap, unknownOutput, hiddenValue, outsideChange, stoppedApply, droppedTrial, newRules, newName, newHistory,
	asAWhole, planNotStored,
}

// secondApprovals has what one history has asked for again, by reason.
type secondApprovals map[reason][]string

func (s *secondApprovals) add(why reason, what string) {
	if *s == nil {
		*s = secondApprovals{}
	}
	if why != firstApproval && !slices.Contains((*s)[why], what) {
		(*s)[why] = append((*s)[why], what)
	}
}

func (s secondApprovals) String() string {
	text := "second approvals:"
	for _, why := range slices.Sorted(maps.Keys(s)) {
		text += fmt.Sprintf(" %s (%s).", why, strings.Join(s[why], ", "))
	}
	if len(s) == 0 {
		text += " none"
	}
	return text
}

// A tally counts the histories that had a second approval.
type tally struct {
	mu            sync.Mutex
	played, asked int
	byReason      map[reason]int
}

func (t *tally) add(s secondApprovals) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byReason == nil {
		t.byReason = map[reason]int{}
	}
	t.played++
	t.asked += min(len(s), 1)
	for why := range s {
		t.byReason[why]++
	}
}

func (t *tally) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	share := func(n int) string {
		return fmt.Sprintf("%d of %d (%d%%)", n, t.played, (100*n+t.played/2)/max(t.played, 1))
	}
	text := "Histories with a second approval: " + share(t.asked)
	for _, why := range append(slices.Clone(acceptedReasons), noReason) {
		if n := t.byReason[why]; n > 0 {
			text += fmt.Sprintf("\n  %s: %s", why, share(n))
		}
	}
	return text
}

func TestTheManualHasTheAcceptedReasons(t *testing.T) {
	t.Parallel()
	page := string(forgetest.Must(os.ReadFile("../../../../docs/concepts/second-approvals.md")))
	var listed []reason
	for _, row := range regexp.MustCompile(`(?m)^\| \*\*(.+?)\*\* \|`).FindAllStringSubmatch(page, -1) {
		listed = append(listed, reason(row[1]))
	}
	if !slices.Equal(listed, acceptedReasons) {
		t.Errorf("the manual has %q, and the judges accept %q", listed, acceptedReasons)
	}
}

func TestATallyCountsHistories(t *testing.T) {
	t.Parallel()
	var twice, first secondApprovals
	twice.add(overlap, "db")
	twice.add(overlap, "app")
	twice.add(noReason, "net")
	first.add(firstApproval, "db")
	var all tally
	for _, s := range []secondApprovals{twice, first, nil} {
		all.add(s)
	}
	const want = "Histories with a second approval: 1 of 3 (33%)\n  Overlapping change: 1 of 3 (33%)\n  no accepted reason: 1 of 3 (33%)"
	if got := all.String(); got != want {
		t.Errorf("got\n%s", got)
	}
}
