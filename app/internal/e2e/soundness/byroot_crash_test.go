//go:build soak

package soundness_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

// The server dies after one root has applied and before the next, while a third waits for an approval.
func TestAServerKilledBetweenTwoRootsAppliesEachOnce(t *testing.T) {
	t.Parallel()
	for _, f := range []fault{
		{name: "after the first root applied", command: "apply", place: "end"},
		{name: "while its outputs are read", command: "output", place: "start"},
		{name: "before the partial apply is recorded", request: afterBoth, when: before},
		{name: "after the partial apply was recorded", request: afterBoth, when: after},
	} {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, project{
				envs:  []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}},
				roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: plain("one"), after: []string{"net"}}, {name: "db", tf: plain("one")}},
			}, settings{})
			w.start()
			w.begin()
			base := w.applied("prod")
			unapproved := w.propose("db", tf("db", plain("two")))
			w.line(unapproved, opOf(unapproved))
			w.merged(unapproved, "merge")
			pr := w.propose("both", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": plain("two")})
			w.approved(pr)
			merge := w.merged(pr, "merge")
			w.idle()

			w.struck([]fault{f}, func() { w.green(merge) })
			line := w.line(unapproved, "green-"+merge[:12])
			w.idle()
			w.holds("net", "two")
			w.holds("app", "two")
			w.holds("db", "")
			last := w.applyRecord(record.GreenApplyPath("", "prod"))
			if last.Commit != base || len(last.Ahead) != 2 || last.Ahead["net"] != merge || last.Ahead["app"] != merge {
				t.Errorf("the last apply is %+v, want %s with net and app at %s", last, base, merge)
			}
			var recorded []string
			for _, path := range w.onLedger("_partial-applies/") {
				part := w.applyRecord(path)
				if recorded = append(recorded, part.Members...); part.Commit != merge || len(part.ApprovedBy) != 1 {
					t.Errorf("%s is %+v, want the merge and its approver", path, part)
				}
			}
			if slices.Sort(recorded); !slices.Equal(recorded, []string{"app", "net"}) {
				t.Errorf("the partial applies list %v, want app and net once each", recorded)
			}

			must(w.Forge.As(w.Alice).Comment(unapproved, line))(t)
			w.await("the complete apply", func() bool { return w.applied("prod") == merge })
			w.idle()
			w.holds("db", "two")
			if n := w.tool.runs("apply"); n != 3 {
				t.Errorf("terraform applied %d times, want once for each root", n)
			}
			if ahead := w.applyRecord(record.GreenApplyPath("", "prod")).Ahead; len(ahead) > 0 {
				t.Errorf("roots are ahead of a complete apply: %v", ahead)
			}
			w.server.stop()
			w.settled()
		})
	}
}

func afterBoth(w *world) func(request) bool {
	return func(r request) bool { return push(ledgerRef)(r) && w.tool.runs("apply") == 2 }
}

func (w *world) applyRecord(path string) record.Apply {
	w.t.Helper()
	return must(record.ParseApply([]byte(w.git("show", ledgerRef+":"+path))))(w.t)
}
