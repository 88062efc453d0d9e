package executor

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// An unreached member is retried only if another failed.
func TestGroupMemberOutcomes(t *testing.T) {
	t.Parallel()
	end := func(member string, status report.OutcomeStatus) engine.MemberOutcome {
		return engine.MemberOutcome{Member: member, Status: status}
	}
	for name, tt := range map[string]struct {
		outcome engine.GroupOutcome
		want    []run.Outcome // of net, app and web
	}{
		"all applied": {
			engine.GroupOutcome{Members: []engine.MemberOutcome{end("net", report.OutcomeApplied), end("app", report.OutcomeApplied), end("web", report.OutcomeNoChanges)}},
			[]run.Outcome{{}, {}, {NoChanges: true}},
		},
		"one failed": {
			engine.GroupOutcome{Error: "boom", Members: []engine.MemberOutcome{end("net", report.OutcomeApplied), end("app", report.OutcomeFailed), end("web", report.OutcomeNotStarted)}},
			[]run.Outcome{{}, {Error: "boom"}, {NotReached: true}},
		},
		"one failed half way": {
			engine.GroupOutcome{Error: "boom", Members: []engine.MemberOutcome{end("net", report.OutcomePartial), end("app", report.OutcomeNotStarted), end("web", report.OutcomeNotStarted)}},
			[]run.Outcome{{Error: "boom"}, {NotReached: true}, {NotReached: true}},
		},
		"none was begun": {
			engine.GroupOutcome{Error: "locked", Members: []engine.MemberOutcome{end("net", report.OutcomeNotStarted), end("app", report.OutcomeNotStarted), end("web", report.OutcomeNoChanges)}},
			[]run.Outcome{{Error: "locked"}, {Error: "locked"}, {NoChanges: true}},
		},
		"a state moved": {
			engine.GroupOutcome{Error: "moved", Moved: true, Members: []engine.MemberOutcome{end("net", report.OutcomeNotStarted), end("app", report.OutcomeNotStarted), end("web", report.OutcomeNotStarted)}},
			[]run.Outcome{{Moved: true, Error: "moved"}, {Moved: true, Error: "moved"}, {Moved: true, Error: "moved"}},
		},
		"nobody saw the end": {
			engine.GroupOutcome{Error: "lost", Unknown: true, Members: []engine.MemberOutcome{end("net", report.OutcomeApplied), end("app", report.OutcomePartial), end("web", report.OutcomeNoChanges)}},
			[]run.Outcome{{Unknown: true, Error: "lost"}, {Unknown: true, Error: "lost"}, {NoChanges: true}},
		},
		"a member is not told of": {
			engine.GroupOutcome{Error: "lost", Members: []engine.MemberOutcome{end("net", report.OutcomeApplied), end("web", report.OutcomeNotStarted)}},
			[]run.Outcome{{}, {Error: "lost"}, {NotReached: true}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := tt.outcome
			o.Members = everyMember(&planning.GroupPlan{Members: []string{"net", "app", "web"}}, o)
			var got []run.Outcome
			for _, m := range o.Members {
				got = append(got, groupEnd(o, m))
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
