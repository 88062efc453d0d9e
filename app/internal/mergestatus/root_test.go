package mergestatus

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

func TestTheStandingOfARoot(t *testing.T) {
	t.Parallel()
	stop := func(s record.Stop) func(*rootstate.Overview, *Standing) {
		return func(o *rootstate.Overview, _ *Standing) {
			o.Holds.Commit = "new"
			o.Holds.Stopped = map[string]record.Stop{"app": s, "removed": {Cause: record.NotApproved}}
		}
	}
	run := func(r rootstate.Run) func(*rootstate.Overview, *Standing) {
		return func(o *rootstate.Overview, _ *Standing) { o.Run = r }
	}
	for want, edit := range map[string]func(o *rootstate.Overview, ofMerge *Standing){
		"pending: waits for the apply to start":  run(rootstate.Run{Commit: "old", Status: "failed"}),
		"pending: waits for CI to pass":          func(o *rootstate.Overview, _ *Standing) { o.Green = "old" },
		"pending: waits for its apply job in CI": func(o *rootstate.Overview, _ *Standing) { o.Settings.Execution = "ci" },
		"pending: waits for an apply, now that":  stop(record.Stop{Cause: record.Frozen}),
		"waiting: waits for someone to apply":    func(o *rootstate.Overview, _ *Standing) { o.Settings.ApplyOnMerge = false },
		"waiting: waits for an approval":         stop(record.Stop{Cause: record.NotApproved}),
		"pending: its apply has not started": func(o *rootstate.Overview, _ *Standing) {
			o.Green = "old"
			o.GreenOnMerge = true
		},
		"waiting: unit failed": func(o *rootstate.Overview, s *Standing) {
			o.Green = "old"
			*s = Of(Wait{Reason: ReasonChecksFailed, Failure: true, Description: "unit failed"})
		},
		"waiting: unit failed later": func(o *rootstate.Overview, s *Standing) {
			stop(record.Stop{Cause: record.NotApproved})(o, s)
			*s = Standing{Source: FromRun}.waitingFor(Wait{Reason: ReasonChecksFailed, Failure: true, Description: "unit failed later"})
		},
		"waiting: is denied by a policy": func(o *rootstate.Overview, s *Standing) {
			stop(record.Stop{Cause: record.NotApproved})(o, s)
			s.Denied = []string{"app"}
		},
		"blocked: waits for net":              stop(record.Stop{Cause: record.Dependency, By: "net"}),
		"blocked: waits for removed, because": stop(record.Stop{Cause: record.NotStarted}),
		"; #7 has failed in dev; also needs an approval": func(o *rootstate.Overview, s *Standing) {
			stop(record.Stop{Cause: record.After, By: "dev", Merges: []string{"c7"}})(o, s)
			s.Cause = Cause{Env: "dev", Pull: 7, Commit: "c7", Failed: true}
			s.Unapproved = []string{"app"}
		},
		"cancelled: was cancelled":                                   stop(record.Stop{Cause: record.Cancelled}),
		"failed: " + record.Stop{Cause: record.Interrupted}.String(): stop(record.Stop{Cause: record.Interrupted}),
		"failed: the environment's apply: why":                       run(rootstate.Run{Commit: "new", Status: "failed", Verdict: "why"}),
		"applying: an apply is running":                              run(rootstate.Run{Commit: "new", Status: rootstate.Running}),
		"unknown: its applied commit lost":                           func(o *rootstate.Overview, _ *Standing) { o.Applied.Commit = "lost" },
		"frozen: frozen by alice":                                    func(o *rootstate.Overview, _ *Standing) { o.Holds.Add(record.Hold{Cause: record.Frozen, By: "alice"}) },
	} {
		o := rootstate.Overview{
			Env: rootstate.Env{Applied: &record.Apply{Commit: "old"}}, Line: rootstate.NewLine([]string{"new", "old"}), Settings: project.Env{ApplyOnMerge: true}, Green: "new",
		}
		merge := Entry{Merge: "new", Standing: Of(Wait{Reason: ReasonChecks})}
		edit(&o, &merge.Standing)
		s := Derive(Facts{Stored: []Entry{merge}, Roots: []Root{{Name: "app", Env: &o, Pending: "new"}}}).Roots[0]
		if got := string(s.State) + ": " + s.Reason; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
