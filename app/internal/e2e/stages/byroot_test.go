//go:build e2e || soak

package stages_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

const rootB, rootC = "roots/b/main.tf", "roots/c/main.tf"

func newEstateByRoot(t *testing.T, settings string, roots ...string) *estate {
	t.Helper()
	e := newEstate(t, roots...)
	e.edit(99, workspaceFile, `"applyOnMerge": true`, `"applyOnMerge": true, "applyBy": "root"`+settings)
	e.merge(99)
	e.apply("111")
	return e
}

// runByRoot plays histories on the roots app, b and c, which advance separately.
func runByRoot(t *testing.T, settings string, cases map[string]func(e *estate)) {
	t.Helper()
	for name, play := range ofLevel(cases) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play(newEstateByRoot(t, settings, "b", "c"))
		})
	}
}

// mergeUnapproved merges a change of a root with one value.
func (e *estate) mergeUnapproved(number int, file, from, to string) {
	e.edit(number, file, from, to)
	e.merge(number)
}

func (e *estate) mergeApproved(number int, file, from, to string) {
	e.edit(number, file, from, to)
	e.check(e.approvePull("alice", number))
	e.merge(number)
}

// ends applies the tip, and compares the exit code and the values of x, y, z, b and c.
func (e *estate) ends(code int, values string) *applying.Apply {
	e.t.Helper()
	a := e.apply(values[:3])
	if got := e.planner.state["b"] + e.planner.state["c"]; got != values[3:] || a.Report.ExitCode() != code {
		e.t.Fatalf("exit %d with b and c at %s, want %d and %s: %s %+v", a.Report.ExitCode(), got, code, values[3:], a.Report.Message, a.Stops)
	}
	return a
}

// approveRoot runs the approve command of one waiting root, or that of all if root is "".
func (e *estate) approveRoot(login, root string, a *applying.Apply) (err error) {
	e.t.Helper()
	i := slices.IndexFunc(a.Report.Rounds, func(r report.Round) bool { return r.Roots && r.Component == root })
	if i < 0 {
		e.t.Fatalf("no line for %q: %+v", root, a.Report.Rounds)
	}
	return e.approveLine(login, a.Report.Rounds[i].Line())
}

func (e *estate) approveLine(login string, line report.Line) (err error) {
	in := approving.HandApproval{Client: e.client(), Approval: gate.Approval{Act: gate.Act{Op: line.Op, Gate: line.Gate, By: "github:" + login}, Digest: line.Digest, Sources: line.Sources}}
	in.Declaration, err = in.Client.Declaration(e.t.Context(), e.tip)
	if err == nil {
		_, err = approving.Approve(e.t.Context(), e.Stage, in)
	}
	return err
}

func (e *estate) editHolds(edit func(*record.Holds)) {
	e.check(repository.EditHolds(e.t.Context(), e.client(), "Test", "", "prod", func(env *rootstate.Env) { edit(&env.Holds) }))
}

func (e *estate) freeze(roots ...string) {
	e.editHolds(func(h *record.Holds) {
		h.Add(record.Hold{Cause: record.Frozen, Members: roots, By: "github:carol", Reason: "audit", Timestamp: gate.Timestamp(e.Now())})
	})
}

// due checks whether a scheduled job would apply the tip.
func (e *estate) due(want bool) {
	e.t.Helper()
	client := e.client()
	target, err := applying.GreenTarget(e.t.Context(), e.Stage, applying.ApplyInput{Client: client, Branch: "main", Env: "prod"})
	e.check(err)
	if got, err := applying.Resumable(e.t.Context(), client, target, e.Now()); err != nil || got != want {
		e.t.Fatalf("due is %v, want %v: %v", got, want, err)
	}
}

func (e *estate) failRoot(name string) {
	e.planner.before = func(root string) error { return map[string]error{name: errors.New("it broke")}[root] }
}

func TestRootsAdvanceSeparately(t *testing.T) {
	t.Parallel()
	runByRoot(t, "", map[string]func(*estate){
		"revoked code stops only the roots that have it": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "reviewed", "regretted")
			e.merge(2)
			e.apply("111")
			e.merge(1)
			e.revoke("pr-2")
			e.contains(e.ends(3, "11121").Report.Message, "pr-2, whose own approval is no longer valid")
		},
		"a waiting root costs the same at every merge": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			first := e.ends(3, "11111")
			for n := 2; n < 5; n++ {
				e.mergeApproved(n, rootC, fmt.Sprint("= ", n-1), fmt.Sprint("= ", n))
				if a := e.ends(3, fmt.Sprint("1111", n)); len(a.Merges) != 2 || len(a.Set.Members) != 2 {
					e.t.Fatalf("merge %d read %d merges and planned %d roots", n, len(a.Merges), len(a.Set.Members))
				}
			}
			e.mergeDocs(5)
			if a := e.ends(3, "11114"); len(a.Set.Members) != 1 {
				e.t.Fatalf("a merge of documents planned %d roots", len(a.Set.Members))
			}
			e.due(false)
			e.check(e.approveRoot("alice", "", first))
			e.due(true)
			e.ends(0, "11124")
		}),
		"a line approves its root alone": func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "c", e.ends(3, "11111")))
			e.check(e.approveRoot("alice", "", e.ends(3, "11112")))
			e.ends(0, "11122")
		},
		"a second approval stays at its gate, although the root's own gate has had the same plan": func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "c", e.ends(3, "11111")))
			line := e.ends(3, "11112").Report.Rounds[0].Line()
			e.check(e.approveLine("carol", line))
			if second, err := e.tryApprove(line.Op, line.Digest, approving.HandApproval{}); err != nil || second.Line.Gate != line.Gate {
				e.t.Errorf("it is recorded at %q, want %s: %v", second.Line.Gate, line.Gate, err)
			}
		},
		"a revert of a root that is ahead is planned, and its old approval is used up": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeApproved(2, rootC, "1", "2")
			e.ends(3, "11112")
			e.mergeApproved(3, rootC, "2", "1")
			e.ends(3, "11111")
			e.mergeUnapproved(4, rootC, "1", "2")
			e.ends(3, "11111")
		}),
		"so is a revert whose merge has no record": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeApproved(2, rootC, "1", "2")
			e.ends(3, "11112")
			e.push(rootC, "2", "1")
			if a := e.ends(3, "11112"); a.Stops["c"].Cause != record.NotApproved {
				e.t.Errorf("stopped: %+v", a.Stops)
			}
		}),
		"switching back loses nothing": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeApproved(2, rootC, "1", "2")
			e.ends(3, "11112")
			e.mergeUnapproved(3, workspaceFile, `"root"`, `"environment"`)
			e.mergeApproved(4, rootC, "2", "1")
			e.open(e.ends(3, "11112"))
			e.ends(0, "11121")
		}),
		"a failed root is retried only when a person asks": func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.failRoot("b")
			e.ends(1, "11111")
			e.planner.before = nil
			e.mergeUnapproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "", e.ends(1, "11111")))
			e.ends(1, "11112")
			e.ends(0, "11122")
		},
		"a late approval of an applied root does not use up the retry": inSoak(func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, rootC, "1", "2")
			e.failRoot("b")
			first := e.ends(1, "11111")
			e.planner.before = nil
			e.check(e.approveRoot("alice", "", first))
			e.ends(1, "11112")
			e.check(e.approveRoot("carol", "", first))
			e.due(false)
			e.ends(0, "11122")
		}),
		"its error outlives other merges": inSoak(func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.failRoot("b")
			for n := 2; n < 5; n++ {
				e.mergeDocs(n)
				e.earlier = e.ends(1, "11111")
				e.contains(e.earlier.Report.Members[0].Error, "it broke")
			}
		}),
		"it is retried when its inputs change": inSoak(func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.edit(2, rootB, "2", "3")
			e.check(e.approvePull("alice", 2))
			e.failRoot("b")
			e.ends(1, "11111")
			e.planner.before = nil
			e.merge(2)
			e.ends(0, "11131")
		}),
		"a late push uncovers only the root that it changed": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.edit(1, rootC, "1", "2")
			e.check(e.approvePull("alice", 1))
			e.edit(1, rootC, "2", "3")
			e.merge(1)
			a := e.ends(3, "11121")
			e.contains(a.Report.Message, "the approval of #1 did not cover its merge")
			e.check(e.approveRoot("alice", "", a))
			e.ends(0, "11123")
		},
		"a plan that shows a secret is not stored, and the other roots are audited": func(e *estate) {
			e.planner.state["b"] = "--token=x"
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeApproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "", e.ends(3, "111--token=x2")))
			e.ends(0, "11122")
			if gaps := e.audit().Gaps; len(gaps) > 0 || strings.Contains(e.git("log", "-p", "chant/lifecycle"), "--token=x") {
				e.t.Errorf("the ledger has the secret, or gaps: %+v", gaps)
			}
		},
		"approvals add up": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			e.approved(3, "z = 1", "z = 2")
			e.merge(3)
			e.merge(1)
			e.merge(2)
			e.ends(0, "22211")
		},
		"but not with a revoked one": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.approved(2, "y = 1", "y = 2")
			e.merge(1)
			e.merge(2)
			e.revoke("pr-1")
			e.ends(3, "11111")
		},
		"asking for another root does not void an approval": inSoak(func(e *estate) {
			e.freeze()
			e.mergeApproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "", e.ends(3, "11111")))
			e.planner.state["b"] = "5"
			e.editHolds(func(h *record.Holds) { h.Release(nil, record.Frozen) })
			e.check(e.approveRoot("alice", "", e.ends(3, "11152")))
			e.ends(0, "11122")
		}),
		"a revocation at the main gate ends a root's approval": inSoak(func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeUnapproved(2, rootC, "1", "2")
			a := e.ends(3, "11111")
			e.check(e.approveRoot("alice", "c", a))
			e.revoke(a.Op)
			e.check(e.approveRoot("alice", "c", e.ends(3, "11111")))
			e.ends(3, "11112")
		}),
		"a frozen root collects its approval": func(e *estate) {
			e.freeze("b")
			e.mergeUnapproved(1, rootB, "1", "2")
			e.mergeApproved(2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "", e.ends(3, "11112")))
			e.contains(e.ends(3, "11112").Report.Message, "b is frozen by github:carol")
			e.due(false)
			e.editHolds(func(h *record.Holds) { h.Release(nil, record.Frozen) })
			e.due(true)
			e.ends(0, "11122")
		},
	})
}

func TestTheReviewRuleByRoot(t *testing.T) {
	t.Parallel()
	by := func(e *estate, login string, number int, file, from, to string) {
		e.edit(number, file, from, to)
		e.forge.pulls[number].Author.Login = login
		e.merge(number)
	}
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"only the root's own merges matter": func(e *estate) {
			by(e, "alice", 1, rootB, "1", "2")
			by(e, "carol", 2, rootC, "1", "2")
			a := e.ends(3, "11111")
			if e.approveRoot("alice", "b", a) == nil {
				e.t.Error("the author's approval was recorded")
			}
			e.check(e.approveRoot("alice", "c", a))
			e.ends(3, "11112")
		},
		"the line for all counts for the roots that its approver did not write": inSoak(func(e *estate) {
			by(e, "alice", 1, rootB, "1", "2")
			by(e, "carol", 2, rootC, "1", "2")
			e.check(e.approveRoot("alice", "", e.ends(3, "11111")))
			e.due(true)
			a := e.ends(3, "11112")
			e.contains(a.Report.Message, "did not write #1")
			e.due(false)
			e.check(e.approveRoot("carol", "", a))
			e.ends(0, "11122")
			if gaps := e.audit().Gaps; len(gaps) > 0 {
				e.t.Errorf("gaps: %v", gaps)
			}
		}),
		"it does not count for a root with one merge of its approver": func(e *estate) {
			by(e, "alice", 1, rootB, "1", "2")
			by(e, "carol", 2, rootB, "2", "3")
			by(e, "alice", 3, rootC, "1", "2")
			e.check(e.approveRoot("carol", "", e.ends(3, "11111")))
			e.contains(e.ends(3, "11112").Report.Message, "did not write #2")
		},
		"two authors approve each other's merges": inSoak(func(e *estate) {
			by(e, "alice", 1, estateTF, "x = 1", "x = 2")
			by(e, "carol", 2, estateTF, "y = 1", "y = 2")
			e.check(e.approveRoot("alice", "", e.ends(3, "11111")))
			a := e.ends(3, "11111")
			e.contains(a.Report.Message, "did not write #1")
			e.check(e.approveRoot("carol", "", a))
			e.ends(0, "22111")
		}),
	})
}

func TestAnEnvironmentWaitsForTheEarlierOne(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"environment", "root"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b", "c")
			e.declare(`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b"]}`,
				`{"name": "prod", "applyOnMerge": true, "components": ["app", "c"], "after": "dev", "wait": "1h", "applyBy": "`+mode+`"}`)
			e.mergeDocs(1)
			e.applyIn("dev", report.Nothing)
			e.applyIn("prod", report.Nothing)
			ship := func(number int, files ...string) {
				for _, file := range files {
					e.edit(number, file, "= 1", "= 2")
				}
				e.merge(number)
				_, err := e.tryApprove("green-"+e.tip[:12], e.applyAt(e.tip).Report.Digest, approving.HandApproval{})
				e.check(err)
			}
			ship(2, estateTF)
			e.ends(0, "21111") // this merge changes nothing in dev

			ship(3, rootB, rootC)
			e.contains(e.ends(3, "21111").Report.Message, "c waits for dev")
			e.check(e.approveAs("alice", e.applyIn("dev", report.Refused)))
			e.failRoot("b")
			e.applyIn("dev", report.Failed)
			e.due(false)
			e.planner.before = nil
			e.applyIn("dev", report.Applied)
			if a := e.ends(3, "21121"); !strings.Contains(a.Report.Message, "waits until") {
				t.Fatal(a.Report.Message)
			}
			e.due(false)
			e.Now = func() time.Time { return time.Now().Add(time.Hour) }
			e.due(true)
			e.ends(0, "21122")
		})
	}
}
