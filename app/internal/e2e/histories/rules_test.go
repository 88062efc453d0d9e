//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const (
	owner     = "frank" // owns the root job, destroys in db, and the policy
	openRange = "0.0.0.0/0"

	noOwner   rule = "change without its owner"
	notWaived rule = "denied change without a waiver"
)

// hasRules reports whether a seed's history has owners and a policy. Seeds up to 150 have none, so that they keep their
// histories.
func hasRules(seed uint64) bool { return seed > 150 && seed%3 == 1 }

func declaredRules(account string) string {
	return fmt.Sprintf(`"owners": [{"name": "jobs", "roots": ["job"], "approvers": [%[1]q]}, {"name": "data", "roots": ["db"], "actions": ["destroy"], "approvers": [%[1]q]}],
"policies": [{"name": "private", "roots": ["net"], "command": "! grep -qF %s $PLAN_JSON", "owners": [%[1]q]}], `, account, openRange)
}

// withRules lets the owner join some approvals, and lets the owner or someone else waive.
func withRules(h history, seed uint64) history {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 27))}
	h.rules = true
	for i, s := range h.steps {
		if slices.Contains([]verb{approve, approveBare, approveGate, approveRoot}, s.verb) {
			h.steps[i].withOwner, h.steps[i].waiver = g.chance(55), pick(g, "", owner, owner, outsider)
		}
	}
	return h
}

// ruled judges a change that an approval covers.
func (j *judge) ruled(root string, done change, shows func(*approval) rule) rule {
	byOwner := func(a *approval) bool { return a.by == owner && j.void(a, root) == "" && shows(a) == "" }
	switch {
	case !j.rules:
	case (root == "job" || root == "db" && (done.action == "delete" || done.action == "replace")) && !slices.ContainsFunc(j.approvals, byOwner):
		return noOwner
	case root == "net" && strings.Contains(fmt.Sprint(slices.Collect(maps.Values(done.after))), openRange) && !slices.ContainsFunc(j.waivers, byOwner):
		return notWaived
	}
	return ""
}

func TestTheJudgeNeedsOwnersAndWaivers(t *testing.T) {
	t.Parallel()
	shown := func(*approval) rule { return "" }
	opened := change{action: "update", after: map[string]string{".input": openRange}}
	for by, want := range map[string][2]rule{outsider: {noOwner, notWaived}, owner: {}} {
		j := judge{rules: true, approvals: []*approval{{by: by}}, waivers: []*approval{{by: by}}}
		if got := [2]rule{j.ruled("db", change{action: "replace"}, shown), j.ruled("net", opened, shown)}; got != want {
			t.Errorf("%s: got %q, want %q", by, got, want)
		}
	}
}
