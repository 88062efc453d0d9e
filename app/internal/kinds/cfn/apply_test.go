package cfn

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine"
)

func TestAValueFromParameterStoreMovesTheTarget(t *testing.T) {
	t.Parallel()
	typed := parameter("Type: 'AWS::SSM::Parameter::Value<String>', Default: ami") + item("Value: !Ref P")
	for body, want := range map[string]string{typed: "[update Item Value:a>b update stack/app Parameters.P:a>b] []", item("Value: '{{resolve:ssm:ami}}'"): "[update Item Value:a>b] []"} {
		a := newAccount(t)
		store := func(v string) { a.With(func(s *cfntest.State) { s.SSM["ami"] = v }) }
		store("a")
		a.deploy(body, "")
		store("b")
		p := a.plan(body, "")
		a.shows(p, want)
		if store("c"); !a.apply(p).Moved || a.Property("app", "Item", "Value") != "a" {
			t.Errorf("%s: an unapproved value was applied", body)
		}
		if body == typed && a.plan(body, "").Engine == p.Engine || body != typed && len(p.Warnings) != 1 {
			t.Errorf("%s: the source is %q, with the warnings %q", body, p.Engine, p.Warnings)
		}
	}
}

func TestAnotherUpdateMovesTheTarget(t *testing.T) {
	t.Parallel()
	a, body := newAccount(t), parameter("Type: String, NoEcho: true")+item("Value: !Ref P")
	a.deploy(body, "inputs: {P: first}")
	p := a.plan(body, "inputs: {P: second}")
	if a.deploy(body, "inputs: {P: third}"); !a.apply(p).Moved {
		t.Error("a rotated secret was overwritten")
	}
	a.on("ExecuteChangeSet", func(s *cfntest.State) string { s.Update("app", item("")); return "" })
	if out := a.apply(a.plan(item("Value: b"), "")); !out.Moved {
		t.Errorf("Apply = %+v after an update at the last moment", out)
	}
}

func TestCancelAndRecover(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	cancelAt := func(action string) context.Context {
		ctx, cancel := context.WithCancel(t.Context())
		t.Cleanup(cancel)
		a.on(action, func(s *cfntest.State) string { s.Paused = true; cancel(); return "" })
		return ctx
	}
	if _, err := (driver{}).Plan(cancelAt("CreateChangeSet"), a.target(item(""), ""), nil); err == nil || len(a.Leftovers()) > 0 {
		t.Errorf("a cancelled Plan = %v, and left %q", err, a.Leftovers())
	}
	p := a.plan(item("Value: a")+"Outputs: {O: {Value: a}}", "")
	if out, _ := (driver{}).Apply(cancelAt("ExecuteChangeSet"), p, nil); !out.Unknown {
		t.Errorf("a cancelled creation gives %+v", out)
	}
	check(t, os.Truncate(filepath.Join(p.Target.RunDir, "outcome.json"), 0))
	a.With(func(s *cfntest.State) { s.Paused = false })
	if out, found, err := (driver{}).Recover(t.Context(), p); !found || err != nil || out.Error != "" || len(out.Outputs) != 1 {
		t.Errorf("Recover = %+v, %t, %v", out, found, err)
	}
	if out, _ := (driver{}).Apply(cancelAt("ExecuteChangeSet"), a.plan(item("Value: b"), ""), nil); !strings.Contains(out.Error, "rolling it back") {
		t.Errorf("a cancelled update gives %+v", out)
	}
	a.shows(a.plan(item("Value: a")+"Outputs: {O: {Value: a}}", ""), "[] []")
}

// crash creates a change set for a plan, by default that of its apply, and does not remove it.
func (a account) crash(planned engine.Planned, name string, age time.Duration) {
	a.t.Helper()
	p, err := kinds.ReadPlan[*plan](planned)
	check(a.t, err)
	c, err := connect(planned.Target, p, nil)
	check(a.t, err)
	live, err := c.stacks.settled(a.t.Context())
	check(a.t, err)
	if name == "" {
		name = p.ChangeSet
	}
	a.With(func(s *cfntest.State) { s.Age = age })
	check(a.t, c.sets.create(a.t.Context(), &changeSet{name: name}, live, c.source))
	a.With(func(s *cfntest.State) { s.Age = 0 })
}

func TestLeftoversOfACrashAreRemoved(t *testing.T) {
	t.Parallel()
	a := account{cfntest.Start(t), t}
	create := a.plan(item("Value: a"), "")
	a.crash(create, "", 0)
	if _, found, err := (driver{}).Recover(t.Context(), create); found || err != nil || len(a.Leftovers()) > 0 {
		t.Errorf("Recover = %t, %v, and left %q", found, err, a.Leftovers())
	}
	a.crash(create, newName(planPrefix), time.Hour)
	a.crash(create, "", 0)
	a.apply(create)
	update, running := a.plan(item("Value: b"), ""), newName(planPrefix)
	a.crash(update, newName(planPrefix), time.Hour)
	a.crash(update, running, time.Minute)
	a.crash(update, "manual", time.Hour)
	if a.plan(item("Value: b"), ""); strings.Join(a.Leftovers(), " ") != running+" manual" {
		t.Errorf("%q remain, want only %s and manual", a.Leftovers(), running)
	}
}

func TestCleanupNeverDeletesADeployedStack(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.on("ExecuteChangeSet", func(s *cfntest.State) string { s.Update("app", item("Value: theirs")); return "" })
	if out := a.apply(a.plan(item("Value: ours"), "")); !out.Moved || a.Property("app", "Item", "Value") != "theirs" {
		t.Errorf("Apply = %+v, and the stack has %q", out, a.Property("app", "Item", "Value"))
	}
	// A stack still has its resources while it is being deleted.
	a.With(func(s *cfntest.State) {
		if status := s.Stacks["app"].Status; status != "UPDATE_COMPLETE" {
			t.Errorf("the stack is in %s, want UPDATE_COMPLETE", status)
		}
	})
}

func TestConcurrentPreviewsAreIndependent(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	for range 2 {
		var previews sync.WaitGroup
		for range 4 {
			previews.Go(func() {
				if _, err := a.preview(parameter("Type: String")+item("Value: !Ref P"), "", "inputs", "P"); err != nil {
					t.Error(err)
				}
			})
		}
		previews.Wait()
		a.deploy(item(""), "")
	}
}
