//go:build e2e || soak

package stages_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// approvePull approves the current plan of a pull request.
func (e *estate) approvePull(login string, number int) error {
	p := e.plan(number)
	in := approving.HandApproval{Document: p.Set.Document, Shown: p.Set.Shown(), Approval: gate.Approval{Act: gate.Act{By: "github:" + login}}}
	_, err := e.tryApprove(p.Report.Op, p.Report.Digest, in)
	return err
}

// open approves the gate that an apply waits at.
func (e *estate) open(a *applying.Apply) {
	e.t.Helper()
	_, err := e.tryApprove(a.Report.Op, a.Report.Digest, approving.HandApproval{})
	e.check(err)
}

// waits applies the tip, and checks that nothing changes and why the first uncovered root waits.
func (e *estate) waits(state string, code cover.Code) *applying.Apply {
	e.t.Helper()
	a := e.apply(state)
	rows := a.Report.Green.Cover
	if i := slices.IndexFunc(rows, func(c report.Cover) bool { return c.Status == report.Uncovered }); i < 0 || rows[i].Code != code {
		e.t.Fatalf("want %s: %+v", code, rows)
	}
	return a
}

func (e *estate) mergeDocs(number int) {
	e.edit(number, "README.md", "text", "text and more")
	e.merge(number)
}

func (e *estate) approvers() string {
	snap, err := e.client().Snapshot(e.t.Context())
	e.check(err)
	applied, err := recording.LastApplied(snap, "", "prod")
	e.check(err)
	return strings.Join(slices.Sorted(slices.Values(applied.ApprovedBy)), " ")
}

func TestOnlyApprovedCodeApplies(t *testing.T) {
	t.Parallel()
	const runScript = "x = 2\nlocals { s = file(\"../../scripts/run.sh\") }"
	module := func(content string) []terraform.Download {
		return []terraform.Download{{Name: "module.m", Content: content}}
	}
	runEstates(t, map[string]func(*estate){
		"a late push to a file that becomes an input": func(e *estate) {
			e.approved(1, "x = 1", runScript)
			e.approved(2, "z = 1", "z = 2")
			e.edit(2, "scripts/run.sh", "reviewed", "unreviewed")
			e.merge(2)
			e.apply("112")
			e.lost("112", "scripts/run.sh` changed on the base branch without a valid approval")
		},
		"the same edit before the approval": inSoak(func(e *estate) {
			e.approved(1, "x = 1", runScript)
			e.edit(2, "scripts/run.sh", "reviewed", "also reviewed")
			e.approved(2, "z = 1", "z = 2")
			e.merge(2)
			e.apply("112")
			e.counts("212")
		}),
		"a later approved plan had the unapproved edit": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.edit(2, estateTF, "reviewed", "edited")
			e.merge(2)
			e.approved(3, "y = 1", "y = 2")
			e.merge(3)
			e.apply("121")
			e.counts("221")
		},
		"an approved comment after the merge": inSoak(func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "reviewed", "reviewed again")
			e.merge(1)
			e.merge(2)
			e.apply("211")
		}),
		"a module moves after the merge": func(e *estate) {
			e.planner.downloads = module("one")
			e.approved(1, "x = 1", "x = 2")
			e.merge(1)
			e.planner.downloads = module("two")
			e.open(e.waits("111", cover.CodeOtherCode))
			e.apply("211")
		},
		"another approval had the new module": inSoak(func(e *estate) {
			e.planner.downloads = module("one")
			e.approved(1, "x = 1", "x = 2")
			e.planner.downloads = module("two")
			e.approved(2, "y = 1", "y = 2")
			e.merge(2)
			e.apply("121")
			e.counts("221")
		}),
		"an approval of a head alone vouches for no unpinned module": func(e *estate) {
			e.planner.downloads = module("one")
			e.edit(1, estateTF, "x = 1", "x = 2")
			_, err := e.tryApprove("pr-1", e.plan(1).Report.Digest, approving.HandApproval{Approval: gate.Approval{Head: e.forge.pulls[1].Head}})
			e.check(err)
			e.lost("111", "does not name the content of `module.m`")
		},
		"nor as part of a quorum": inSoak(func(e *estate) {
			e.edit(9, "chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "minApprovals": 2`)
			e.merge(9)
			e.planner.downloads = module("one")
			e.edit(1, estateTF, "x = 1", "x = 2")
			_, err := e.tryApprove("pr-1", e.plan(1).Report.Digest, approving.HandApproval{Approval: gate.Approval{Head: e.forge.pulls[1].Head}})
			e.check(err)
			e.check(e.approvePull("carol", 1))
			e.lost("111", "does not name the content of `module.m`")
		}),
		"with the hash, it does": func(e *estate) {
			e.planner.downloads = module("one")
			e.edit(1, estateTF, "x = 1", "x = 2")
			p := e.plan(1)
			_, err := e.tryApprove("pr-1", p.Report.Digest, approving.HandApproval{Approval: gate.Approval{Head: p.Report.Head, Base: e.tip, Sources: p.Set.Shown().Hash()}})
			e.check(err)
			e.approved(2, "reviewed", "reviewed again")
			e.merge(2)
			e.merge(1)
			e.apply("211")
		},
	})
}

func TestAnOvertakenGateCounts(t *testing.T) {
	t.Parallel()
	overtaken := func(e *estate) {
		e.edit(1, estateTF, "x = 1", "x = 2")
		e.merge(1)
		first := e.waits("111", cover.CodeNotApproved)
		e.mergeDocs(2)
		second := e.waits("111", cover.CodeNotApproved)
		e.open(first)
		snap, err := e.client().Snapshot(e.t.Context())
		e.check(err)
		if due, err := applying.CanResume(e.t.Context(), e.Stage, e.client(), snap, second); !due || err != nil {
			e.t.Errorf("the waiting apply does not notice the approval: %v", err)
		}
	}
	runEstates(t, map[string]func(*estate){
		"for the same plan": func(e *estate) {
			overtaken(e)
			e.contains(e.apply("211").Report.Green.Cover[0].By.Op, "green-")
			e.contains(e.approvers(), "github:alice")
		},
		"not for other code": func(e *estate) {
			overtaken(e)
			e.edit(3, estateTF, "reviewed", "unreviewed")
			e.merge(3)
			e.waits("111", cover.CodeOtherCode)
		},
		"not after the newer commit is revoked": inSoak(func(e *estate) {
			overtaken(e)
			_, err := approving.Revoke(e.t.Context(), e.Stage, e.client(), approving.Revocation{Act: gate.Act{Op: "green-" + e.tip[:12], Gate: "pr-apply", By: "github:alice"}})
			e.check(err)
			e.waits("111", cover.CodeNotApproved)
		}),
		"nor after its pull request is": inSoak(func(e *estate) {
			overtaken(e)
			_, err := approving.Revoke(e.t.Context(), e.Stage, e.client(), approving.Revocation{Act: gate.Act{Op: "pr-1", Gate: "pr-apply", By: "github:alice"}})
			e.check(err)
			e.waits("111", cover.CodeNotApproved)
		}),
	})
}

func TestAuthorsCannotApproveThroughAnotherPullRequest(t *testing.T) {
	t.Parallel()
	// Carol merges #1 without an approval, and Bob opens #2 on top of it.
	onTop := func(e *estate) {
		e.edit(9, "chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "requireReview": true`)
		e.merge(9)
		e.apply("111")
		e.edit(1, estateTF, "x = 1", "x = 9")
		e.forge.pulls[1].Author.Login = "carol"
	}
	runEstates(t, map[string]func(*estate){
		"the approval is refused": func(e *estate) {
			onTop(e)
			e.merge(1)
			e.edit(2, estateTF, "reviewed", "commented")
			if in := e.plan(2).Report.Approval.Includes; len(in) != 1 || *in[0].PR != 1 || !slices.Equal(in[0].Authors, []string{"github:carol"}) {
				e.t.Errorf("the plan includes %+v", in)
			}
			if err := e.approvePull("carol", 2); err == nil {
				e.t.Error("the author's approval was recorded")
			}
			e.check(e.approvePull("alice", 2))
			e.merge(2)
			e.apply("911")
		},
		"one without the report does not count": inSoak(func(e *estate) {
			onTop(e)
			e.merge(1)
			e.edit(2, estateTF, "reviewed", "commented")
			_, err := e.tryApprove("pr-2", e.plan(2).Report.Digest, approving.HandApproval{Approval: gate.Approval{Act: gate.Act{By: "github:carol"}, Head: e.forge.pulls[2].Head}})
			e.check(err)
			if a := e.plan(2).Report.Approval; a.Status != report.Pending || a.Code != gate.CodeAuthor {
				e.t.Errorf("before the merge: %+v", a)
			}
			e.merge(2)
			e.contains(e.waits("111", cover.CodeNotApproved).Report.Message, "includes #1")
		}),
		"two authors approve each other's merges": func(e *estate) {
			onTop(e)
			e.merge(1)
			e.edit(3, estateTF, "y = 1", "y = 9")
			e.forge.pulls[3].Author.Login = "alice"
			e.merge(3)
			e.edit(2, estateTF, "reviewed", "commented")
			e.check(e.approvePull("alice", 2))
			if a := e.plan(2).Report.Approval; a.Status != report.Pending || !slices.Equal(a.Partial, []string{"github:alice"}) {
				e.t.Errorf("after one approval: %+v", a)
			}
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.apply("991")
			if got := e.approvers(); !strings.Contains(got, "alice") || !strings.Contains(got, "carol") {
				e.t.Errorf("the record names %s", got)
			}
		},
		"nor one whose included merge is revoked later": inSoak(func(e *estate) {
			onTop(e)
			e.check(e.approvePull("alice", 1))
			e.merge(1)
			e.edit(2, estateTF, "reviewed", "commented")
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.revoke("pr-1")
			a := e.waits("111", cover.CodeAuthor)
			if row := a.Report.Green.Merges[1]; row.Approved != nil || len(row.ApprovedBy) > 0 || !strings.Contains(row.Invalid, "revoked by github:alice") {
				e.t.Errorf("the revoked merge is listed as %+v", row)
			}
		}),
		"an approval that lacks a review is not called revoked": inSoak(func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			e.check(e.approvePull("dave", 1))
			e.merge(1)
			e.edit(9, "chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "requireReview": true`)
			e.merge(9)
			e.contains(e.waits("111", cover.CodeInvalid).Report.Message, "the approval of #1 does not count: github:dave has no approving review")
		}),
	})
}

func TestAppliesThatStopPartWay(t *testing.T) {
	t.Parallel()
	// Alice approves app and Bob approves b, which applies second.
	for name, play := range map[string]func(e *estate){
		"a revocation stops the next root": func(e *estate) {
			e.planner.before = func(string) error { e.revoke("pr-2"); return nil }
			e.contains(e.apply("211").Report.Message, "the approval of #2 is no longer valid")
			e.contains(e.planner.state["b"], "1")
		},
		"the record names the approvers of every attempt": func(e *estate) {
			e.planner.before = func(root string) error { return map[string]error{"b": errors.New("it broke")}[root] }
			e.apply("211")
			e.planner.before = nil
			e.mergeDocs(3)
			e.apply("211")
			e.contains(e.approvers(), "github:alice github:bob")
		},
		"a cancel holds the rest until it is asked for": func(e *estate) {
			cancelAfterFirst(e)
			e.check(applying.EndHolds(e.t.Context(), e.client(), "", "prod", rootstate.Scope{All: true}))
			e.apply("211")
			e.contains(e.planner.state["b"], "2")
		},
		"or until it is approved again": func(e *estate) {
			cancelAfterFirst(e)
			e.edit(4, "roots/b/main.tf", "2", "3")
			e.check(e.approvePull("alice", 4))
			e.merge(4)
			e.apply("211")
			e.contains(e.planner.state["b"], "3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b")
			e.approved(1, "x = 1", "x = 2")
			e.edit(2, "roots/b/main.tf", "1", "2")
			e.check(e.approvePull("bob", 2))
			e.merge(1)
			e.merge(2)
			play(e)
		})
	}
}

// cancelAfterFirst cancels the apply during its first root, and checks that a newer commit waits.
func cancelAfterFirst(e *estate) {
	e.planner.before = func(string) error { e.cancel.Cancel("carol"); return nil }
	e.apply("211")
	e.planner.before = nil
	e.mergeDocs(3)
	e.contains(e.waits("211", cover.CodeHeld).Report.Message, "b: its apply was cancelled by carol")
	e.contains(e.planner.state["b"], "1")
}

// purposePlanner counts the reads of outputs by their credentials.
type purposePlanner struct {
	*valuePlanner

	purpose stage.CredentialKind
	reads   map[stage.CredentialKind]int
}

func (p purposePlanner) For(_ engine.Repo, _, _ string, purpose stage.CredentialKind) (engine.Driver, error) {
	p.purpose = purpose
	return p, nil
}

func (p purposePlanner) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	p.reads[p.purpose]++
	return map[string]engine.Output{"id": {Value: digest.StringOf("1")}}, nil
}

func (purposePlanner) Declared(string, string, project.Root) (map[string]bool, error) {
	return map[string]bool{"id": false}, nil
}

func TestUnapprovedCodeGetsNoApplyCredentials(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b")
	planner := purposePlanner{valuePlanner: e.planner, reads: map[stage.CredentialKind]int{}}
	e.Drivers = planner
	e.edit(1, "app.component.json", `"vars":{}`, `"vars":{"b":{"stackOutput":{"stack":"b","name":"id"}}}`)
	e.approved(1, "x = 1", "x = 2")
	e.edit(2, "roots/b/main.tf", "b = 1", "b = 1 and another backend")
	e.merge(1)
	e.merge(2)
	e.apply("211")
	if planner.reads[stage.ForApply] > 0 || planner.reads[stage.ForPlan] == 0 {
		t.Errorf("the outputs of b were read with %v", planner.reads)
	}
}

func TestAFailedPlanDelaysNoRecord(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b")
	e.edit(1, "roots/b/main.tf", "1", "2")
	e.approved(1, "x = 1", "x = 2")
	e.planner.down = "b"
	if m := e.merge(1); !m.Provisional || m.ApprovedSources["app"] == "" || m.ApprovedSources["b"] != "" {
		t.Errorf("the record is %+v", m)
	}
	e.edit(2, "README.md", "text", "more")
	if m := e.merge(2); *m.PR != 2 || m.Provisional {
		t.Errorf("the next record is %+v", m)
	}
	e.planner.down = ""
	e.mergeDocs(3)
	if a := e.apply("211"); a.Merges[2].Provisional || e.planner.state["b"] != "2" {
		t.Errorf("after the outage, b is %s and the record is %+v", e.planner.state["b"], a.Merges[2])
	}
}
