package httpd

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

func TestResourceStatus(t *testing.T) {
	t.Parallel()
	l := applyLog{progress: map[string]run.Progress{}}
	passes := run.Passes{{Order: []string{"app", "net"}, Members: map[string]*run.MemberState{"app": {Member: "app"}, "net": {Member: "net", Group: "g"}}}}
	const output = `a.done: Creating...
a.done: Creation complete after 2s [id=x]
a.slow["k: v"]: Modifying... [id=y]
a.slow["k: v"]: Still modifying... [id=y, 00m10s elapsed]
a.half: Destroying... [id=z]
a.half: Destruction complete after 1s
a.swap: Creation complete after 3s [id=n]
a.swap (deposed object 1a2b3c4d): Destroying... [id=o]
a.swap: Destruction complete after 1m0s
a.fake (local-exec): a.late: Creation complete after 9s
`
	l.read(passes, "g", "net: a.grouped: Destruction complete after 4s\n", true)
	for _, c := range []struct {
		member, address string
		action          changeset.Action
		state           run.Status
		want            string
	}{
		{"app", "a.done", changeset.Create, run.Running, "applied 2s"},
		{"app", "a.done", changeset.Create, run.Failed, "applied 2s"},
		{"net", "a.done", changeset.Create, run.Running, "pending "},
		{"app", `a.slow["k: v"]`, changeset.Update, run.Running, "applying 00m10s"},
		{"app", `a.slow["k: v"]`, changeset.Update, run.Failed, "failed "},
		{"app", `a.slow["k: v"]`, changeset.Update, run.Unknown, "unknown "},
		{"app", "a.half", changeset.Replace, run.Running, "applying 1s"},
		{"app", "a.half", changeset.Replace, run.Failed, "partial "},
		{"app", "a.swap", changeset.Replace, run.Running, "applied 3s"},
		{"app", "a.late", changeset.Create, run.Running, "pending "},
		{"app", "a.late", changeset.Create, run.Failed, "not-started "},
		{"app", "a.late", changeset.Create, run.Blocked, "blocked "},
		{"app", "a.late", changeset.Create, run.Applied, "applied "},
		{"net", "a.grouped", changeset.Delete, run.Running, "applied 4s"},
	} {
		passes.Member("app").Status = c.state
		l.read(passes, "app", output, true)
		status, took := l.status(changeset.Entry{Member: c.member, Address: c.address, Action: c.action, Planner: "tofu"}, c.state, nil)
		if got := status + " " + took; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
	l.read(passes, "app", output, false)
	if got, _ := l.status(changeset.Entry{Member: "app", Address: "a.late", Action: changeset.Create, Planner: "tofu"}, run.Failed, nil); got != "unknown" {
		t.Errorf("without the whole log: %s", got)
	}
	recorded := executor.Results{"create a.late": {Outcome: record.OutcomeApplied}}
	if got, _ := l.status(changeset.Entry{Member: "app", Address: "a.late", Action: changeset.Create}, run.Failed, recorded); got != "applied" {
		t.Errorf("with a recorded result: %s", got)
	}
}
