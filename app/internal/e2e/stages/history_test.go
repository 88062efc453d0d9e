//go:build e2e || soak

package stages_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
)

// inSoak marks a row of a table as a variant that CI does not play.
func inSoak(play func(*estate)) func(*estate) {
	if !testenv.Soak {
		return nil
	}
	return play
}

// ofLevel returns the rows that this run plays.
func ofLevel(cases map[string]func(*estate)) map[string]func(*estate) {
	rows := maps.Clone(cases)
	maps.DeleteFunc(rows, func(_ string, play func(*estate)) bool { return play == nil })
	return rows
}

func runEstates(t *testing.T, cases map[string]func(e *estate)) {
	t.Helper()
	for name, run := range ofLevel(cases) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(newEstate(t))
		})
	}
}

func (e *estate) contains(got, want string) {
	e.t.Helper()
	if !strings.Contains(got, want) {
		e.t.Errorf("%q lacks %q", got, want)
	}
}

// counts checks that pull request 1 is approved before its merge, and applies after it.
func (e *estate) counts(state string) {
	e.t.Helper()
	if a := e.plan(1).Report.Approval; a.Status != report.Approved {
		e.t.Errorf("before the merge: %+v", a)
	}
	e.merge(1)
	e.apply(state)
}

// lost checks that pull request 1 gives the same reason before and after its merge.
func (e *estate) lost(state, reason string) report.Cover {
	e.t.Helper()
	a := e.plan(1).Report.Approval
	if a.Status != report.Changed || len(a.Uncovered) != 1 {
		e.t.Fatalf("before the merge: %+v", a)
	}
	e.contains(a.Uncovered[0].Reason, reason)
	e.merge(1)
	row := e.apply(state).Report.Green.Cover[0]
	e.contains(row.Reason, reason)
	return row
}

func TestApprovalSurvivesApprovedCode(t *testing.T) {
	t.Parallel()
	runEstates(t, map[string]func(*estate){
		"three pull requests on one file": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			e.approved(3, "z = 1", "z = 2")
			e.merge(3)
			e.apply("112")
			e.merge(2)
			e.apply("122")
			e.edit(1, "README.md", "text", "more")
			e.counts("222")
		},
		"merged before the other one applied": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			other := e.merge(2)
			e.contains(strings.Join(e.plan(1).Report.Approval.Behind, ","), "app")
			e.merge(1)
			e.applyAt(other.Commit)
			e.apply("221")
		}),
		"approved at its green gate, beside an unrelated declaration": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.edit(2, estateTF, "y = 1", "y = 2")
			e.merge(2)
			done, err := e.tryApprove("pr-2", e.apply("111").Report.Digest, approving.HandApproval{})
			e.check(err)
			e.contains(done.Line.Op, "green-"+e.tip[:12])
			e.apply("121")
			e.edit(3, "chant.config.json", `"roots":{`, `"roots":{"other":{"dir":"roots"},`)
			e.merge(3)
			e.counts("221")
		}),
		"a fast-forward of several commits": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			e.edit(2, "README.md", "text", "more")
			e.land(2, e.forge.pulls[2].Head)
			e.apply("121")
			e.counts("221")
		}),
	})
}

func TestUnapprovedCodeVoidsApproval(t *testing.T) {
	t.Parallel()
	const onBase = "`" + estateTF + "` changed on the base branch without a valid approval"
	runEstates(t, map[string]func(*estate){
		"it had nothing to apply": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.edit(2, estateTF, "reviewed", "unreviewed")
			m := e.merge(2)
			e.apply("111")
			e.contains(e.lost("111", onBase).Diff, "/acme/infra/compare/"+m.Base+"..."+m.Commit)
		}),
		"it is a setting of the root": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.edit(2, "chant.config.json", `"dir"`, `"workspace":"other","dir"`)
			e.merge(2)
			e.lost("111", "`chant.config.json` changed on the base branch")
		},
		"it was pushed after the approval": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			e.merge(2)
			e.apply("121")
			e.edit(1, estateTF, "reviewed", "unreviewed")
			e.lost("121", "`"+estateTF+"` changed in the pull request after the approval")
		},
		"its approval was revoked before the merge": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "reviewed", "regretted")
			e.merge(2)
			e.revoke("pr-2")
			e.lost("111", onBase)
		}),
		"its approval was revoked after the merge": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "reviewed", "regretted")
			e.merge(2)
			e.apply("111")
			e.merge(1)
			e.revoke("pr-2")
			e.contains(e.apply("111").Report.Green.Cover[0].Reason, "pr-2, whose own approval is no longer valid")
		},
		"it was merged afterwards": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.merge(1)
			e.edit(2, estateTF, "reviewed", "unreviewed")
			e.merge(2)
			e.contains(e.apply("111").Report.Green.Cover[0].Reason, "`"+estateTF+"` changed after the merge of pr-1")
		},
		"the planner is another version": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.planner.version = "2.0"
			e.lost("111", "the planner's version")
		},
	})
}
