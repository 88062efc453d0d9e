package recovery

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// keeping is a driver that may have an unpushed state.
type keeping struct {
	stagetest.Hostile

	here bool
	err  error
}

func (k *keeping) Keeps(id string) (bool, error) {
	return k.here && id == "0123456789ab", k.err
}

// The lock lasts until the state is pushed or the root is unlocked.
func TestUnpushedStateLocksEveryMachine(t *testing.T) {
	t.Parallel()
	client, ctx := stagetest.NewClient(t, gittest.Bare(t)), t.Context()
	st := &stage.Stage{Now: time.Now}
	in := planning.PlanInput{Client: client, Checkout: &repository.Checkout{Commit: strings.Repeat("c", 40)}, Env: project.Env{Name: "prod"}}
	marks := guards.StateLocksOf(st, client, "", "prod").UnpushedStates(in.Checkout.Commit)
	state := engine.UnpushedState{ID: "0123456789ab", Member: "net", File: "/locks/kept/one"}
	for range 2 { // locking is idempotent
		if err := marks.Keep(ctx, state); err != nil {
			t.Fatal(err)
		}
	}
	waits := func(m *keeping) (guards.Locked, error) {
		e := &recoverer{Stage: st, in: in, applier: m, locked: guards.Locked{}}
		var err error
		e.locks, err = e.at().Read(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return e.recoverAll(ctx, "")
	}
	elsewhere, err := waits(&keeping{})
	if err != nil || elsewhere.Of("net") == nil {
		t.Fatalf("elsewhere %v waits, %v", elsewhere, err)
	}
	for _, part := range []string{"root net is neither planned nor applied in prod", "/locks/kept/one", "chant unlock 0123456789ab"} {
		if why := elsewhere.Of("net").Error(); !strings.Contains(why, part) {
			t.Errorf("people are told %q, without %q", why, part)
		}
	}
	if void, err := marks.Void(ctx, state.ID); err != nil || void {
		t.Errorf("nobody released it, and void %v, %v", void, err)
	}
	if here, err := waits(&keeping{here: true}); err != nil || len(here) > 0 {
		t.Errorf("where it is the driver sees to it, and %v waits, %v", here, err)
	}
	if _, err := waits(&keeping{err: errors.New("broken disk")}); err == nil {
		t.Error("what can't be told is no refusal")
	}

	if err := marks.Stored(ctx, state.ID); err != nil {
		t.Fatal(err)
	}
	if none, err := waits(&keeping{}); err != nil || len(none) > 0 {
		t.Errorf("it is stored, and %v waits, %v", none, err)
	}

	if err := marks.Keep(ctx, state); err != nil {
		t.Fatal(err)
	}
	at := guards.StateLocksOf(st, client, "", "prod")
	if err := at.Update(ctx, "Unlocked", func(g *record.Groups) bool { return g.Release(state.ID, "github:alice", "now", "") }); err != nil {
		t.Fatal(err)
	}
	if void, err := marks.Void(ctx, state.ID); err != nil || !void {
		t.Errorf("it is released, and void %v, %v", void, err)
	}
	if err := marks.Keep(ctx, state); err != nil {
		t.Fatal(err)
	}
	if none, err := waits(&keeping{}); err != nil || len(none) > 0 {
		t.Errorf("it is released, and %v waits, %v", none, err)
	}

	_, err = client.Ledger.Update(ctx, "Break it", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: record.GroupsPath("", "prod"), Content: []byte("{}")}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if void, err := marks.Void(ctx, state.ID); err == nil || void {
		t.Errorf("a record that can't be read says void %v, %v", void, err)
	}
}

// A locked rollback root must not block the others.
func TestTheRootOfARollbackIsDeclared(t *testing.T) {
	t.Parallel()
	apply := func(root string) []project.DeployPhase {
		node, err := declare.Parse([]byte(`{"name":"c","dependsOn":[],"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"`+root+`"}]}]}`), "c.json")
		if err != nil {
			t.Fatal(err)
		}
		c, err := project.ParseComponent(node)
		if err != nil {
			t.Fatal(err)
		}
		return c.Deploy
	}
	got := membersOf(project.Project{Components: []*project.Component{{Name: "c", Deploy: apply("net"), Rollback: apply("undo")}}})
	if !slices.Equal(got, []string{"net", "undo"}) {
		t.Errorf("declared are %v", got)
	}
}
