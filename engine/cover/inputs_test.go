package cover

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// reader returns a plan of app that creates some resources. overlay, unless empty, is the planned value of net.cidr
// that it read.
func reader(t *testing.T, overlay string, creates ...string) Side {
	t.Helper()
	var entries []changeset.Entry
	for _, address := range creates {
		entries = append(entries, createOf(address, "x"))
	}
	s := side(t, part("app", plan(t, string(rune('a'+len(creates)))), entries...))
	s.Evidence = map[string]*terraform.Evidence{"app": {}}
	if overlay != "" {
		s.Evidence["app"].Overlay = map[string]string{"net.cidr": overlay}
	}
	return s
}

func reading(s Side, value string) Side {
	return s.WithInputs(map[string]map[string]string{"app": {"net.cidr": value}})
}

func TestAnApprovalBindsItsOverlay(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		approved, fresh Side
		reason          string
	}{
		"the upstream applied that value": {reader(t, "new", "a"), reading(reader(t, "", "a"), "new"), ""},
		"the upstream still plans it":     {reader(t, "new", "a"), reader(t, "new", "a"), ""},
		"a stored plan has no inputs":     {reader(t, "new", "a"), reader(t, "", "a"), ""},
		"no plan has an overlay":          {reading(reader(t, "", "a"), "old"), reading(reader(t, "", "a"), "other"), ""},
		"the upstream applied another value": {
			reader(t, "new", "a"), reading(reader(t, "", "a"), "other"), "`net.cidr` has another value than the approved plan was made with",
		},
		"the upstream plans another value": {
			reader(t, "new", "a"), reader(t, "other", "a"), "`net.cidr` has another value than the approved plan was made with",
		},
		"nobody saw the reader with the new value": {
			reader(t, "", "a"), reader(t, "new", "a"), "`net.cidr` changes, and the approved plan was made with its old value",
		},
	} {
		if v := ByApproved(c.approved, c.fresh, nil).Members[0]; v.Reason != c.reason || (v.Status == Covered) != (c.reason == "") {
			t.Errorf("%s: got %s %q, want %q", name, v.Status, v.Reason, c.reason)
		}
	}
}

func TestAnOverlayChangesTheHashOfAnApproval(t *testing.T) {
	t.Parallel()
	if approved := reader(t, "new", "a").Hash(); reader(t, "other", "a").Has(approved) || !reading(reader(t, "new", "a"), "new").Has(approved) {
		t.Error("the hash must depend on the overlay, and not on the inputs")
	}
}

// #1 changes an output and has not applied. #2 changes its reader, and was planned on the applied state.
func TestAnOverlayAddsUpWithALaterChangeOfTheReader(t *testing.T) {
	t.Parallel()
	later := Merge{PR: 2, Commit: "two", OnTopOf: []string{"one"}, Side: reader(t, "", "b")}
	for name, c := range map[string]struct {
		first Merge
		fresh Side
		want  Status
	}{
		"both change the reader":      {Merge{Side: reader(t, "new", "a")}, reader(t, "new", "a", "b"), Covered},
		"the value changes nothing":   {Merge{Side: reader(t, "new")}, reader(t, "new", "b"), Covered},
		"the upstream has applied":    {Merge{Side: reader(t, "new", "a")}, reading(reader(t, "", "a", "b"), "new"), Covered},
		"it applied another value":    {Merge{Side: reader(t, "new", "a")}, reading(reader(t, "", "a", "b"), "other"), Uncovered},
		"the first is revoked":        {Merge{Side: reader(t, "new"), Revoked: true}, reader(t, "new", "b"), Uncovered},
		"the first had another value": {Merge{Side: reader(t, "other")}, reader(t, "new", "b"), Uncovered},
	} {
		c.first.PR = 1
		c.first.Commit = "one"
		report := Sum([]Merge{later, c.first}, c.fresh, nil)
		relies := slices.ContainsFunc(report.Also["app"], func(m *Merge) bool { return m.PR == 1 })
		if v := report.Members[0]; v.Status != c.want || relies != (c.want == Covered) {
			t.Errorf("%s: got %s %q, relying on #1: %t", name, v.Status, v.Reason, relies)
		}
	}
}

func TestAnApprovalOfAHoleStillCountsForItsPullRequest(t *testing.T) {
	t.Parallel()
	net := part("net", plan(t, "1"), createOf("n", "x"))
	hole := part("app", plan(t, "2"))
	hole.Member.Holes = []changeset.Hole{{Address: "net.cidr", Type: changeset.InputHole, Reason: "later"}}
	fresh := side(t, net, part("app", plan(t, "3"), createOf("a", "x")))
	fresh.Evidence = reader(t, "new").Evidence
	approved := side(t, net, hole)
	if got := ForPull(Merge{Side: approved}, fresh, nil); !got.Counts() {
		t.Errorf("the approval does not count: %+v", got.Members)
	}
	if got := statuses(ByApproved(approved, fresh, nil)); got["app"] != Uncovered {
		t.Errorf("the approval of a hole covers its plan: %v", got)
	}
}
