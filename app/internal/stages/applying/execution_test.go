package applying

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// kept returns an apply of two sequential members with saved plans.
func kept(t *testing.T) *Apply {
	t.Helper()
	dir := t.TempDir()
	set := &planning.PlanSet{Document: &changeset.Document{}, Members: map[string]*planning.PlannedMember{}, DependsOn: map[string][]string{"app": {"net"}}}
	for _, name := range []string{"net", "app"} {
		file := filepath.Join(dir, "members", planning.SafeName(name), "plan.tfplan")
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		set.Members[name] = &planning.PlannedMember{Component: name, Planned: engine.Planned{File: file}}
		set.Units = append(set.Units, run.Unit{Member: name, Component: name})
	}
	a := &Apply{Dir: dir, Pass: Pass{Set: set}}
	a.Status = report.Planned
	set.Selection.Waves = [][]string{{"net"}, {"app"}}
	var err error
	a.State, err = a.newState(set, digest.Digest{})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestStepWithMissingFilesHasUnknownOutcome(t *testing.T) {
	t.Parallel()
	a := kept(t)
	stagetest.Must(t, a.State.Start("net"))
	if plansMissing(a) {
		t.Fatal("the plans are there")
	}
	stagetest.Must(t, os.RemoveAll(a.Dir))
	if !plansMissing(a) {
		t.Fatal("the plans are gone, and nobody sees it")
	}
	net := stepref.Ref{Component: &project.Component{Name: "net", Deploy: []project.DeployPhase{{Steps: []project.Step{{}}}}}}
	session := &planning.Session{}
	ex := &executor.Executor{
		Session: session, Outputs: session.Outputs(), State: &a.State, Tasks: map[string]*executor.Task{"net": {Ref: net, Set: a.Set}},
		Save: func(context.Context) error { return nil },
	}
	stagetest.Must(t, ex.Recover(t.Context()))
	a.State.Halt("superseded")
	conclude(a)
	if got := a.State.Members["net"].Status; got != run.Unknown {
		t.Errorf("net is %s, want unknown", got)
	}
	if a.Status != report.Failed || !a.Fresh {
		t.Errorf("the run ended %s, fresh %v; want failed, and a fresh apply", a.Status, a.Fresh)
	}
}

func TestAbandonRequestsAFreshApply(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before func(t *testing.T, s *run.State)
		status report.Status
		net    run.Status
	}{
		"nothing started": {func(*testing.T, *run.State) {}, report.Waiting, run.Pending},
		"one may be running": {func(t *testing.T, s *run.State) {
			t.Helper()
			stagetest.Must(t, s.Start("net"))
		}, report.Failed, run.Unknown},
		"all ended and nothing was recorded": {func(t *testing.T, s *run.State) {
			t.Helper()
			for _, member := range s.Order {
				stagetest.Must(t, s.Start(member))
				stagetest.Must(t, s.Settle(member, run.Outcome{}))
			}
		}, report.Applied, run.Applied},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := kept(t)
			tt.before(t, &a.State)
			a.Abandon("the disk is full")
			if a.Status != tt.status || a.State.Members["net"].Status != tt.net || !a.Fresh {
				t.Errorf("ended %s, net %s, fresh %v", a.Status, a.State.Members["net"].Status, a.Fresh)
			}
			if !strings.Contains(a.Message, "the disk is full") {
				t.Errorf("the message is %q", a.Message)
			}
		})
	}
}

func TestRepeatedTakeoversStopRetries(t *testing.T) {
	t.Parallel()
	var before *Apply
	for n := 1; ; n++ {
		if n > 10 {
			t.Fatal("it never ends")
		}
		a := kept(t)
		followEarlier(a, before)
		a.State.Halt("superseded: another run took over")
		conclude(a)
		if before = a; a.Fresh {
			continue
		}
		if n != 3 || a.Status != report.Waiting || !strings.Contains(a.Message, "another run took over") {
			t.Errorf("after %d applies of 2 members: %s, %q", n, a.Status, a.Message)
		}
		break
	}
	again := kept(t)
	followEarlier(again, before)
	if again.Again != 0 {
		t.Error("an apply a person asked for goes on counting")
	}
}
