package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// unreadableJournals has journals that can't be read.
type unreadableJournals struct {
	engine.Grouper

	left, forgotten []string
}

func (s *unreadableJournals) Unended() ([]engine.UnendedGroup, error) {
	var out []engine.UnendedGroup
	for _, path := range s.left {
		out = append(out, engine.UnendedGroup{Journal: path, Err: errors.New("the key is another one")})
	}
	return out, nil
}

func (s *unreadableJournals) Forget(u engine.UnendedGroup) error {
	s.forgotten = append(s.forgotten, u.Journal)
	return nil
}

// With the key lost, only the lock's members wait, until they are unlocked.
func TestUnreadableJournalBlocksOnlyItsMembers(t *testing.T) {
	t.Parallel()
	one := record.OpenGroup{ID: "0123456789ab", Members: []string{"net", "app"}, Commit: "c", Machine: "here", Journal: "/state/groups/one"}
	for name, tt := range map[string]struct {
		marks     record.Groups
		waits     []string
		forgotten []string
		dry       bool
		refused   bool
	}{
		"marked":                      {marks: record.Groups{Open: []record.OpenGroup{one}}, waits: []string{"app", "net"}},
		"released":                    {marks: record.Groups{Released: []record.ReleasedGroup{{OpenGroup: one}}}, forgotten: []string{"/moved/groups/one"}},
		"released, seen by a dry run": {marks: record.Groups{Released: []record.ReleasedGroup{{OpenGroup: one}}}, dry: true},
		"of nobody knows who":         {refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			grouper := &unreadableJournals{left: []string{"/moved/groups/one"}}
			e := &recoverer{grouper: grouper, Recovery: Recovery{Session: &planning.Session{}, DryRun: tt.dry}, in: planning.PlanInput{Env: project.Env{Name: "prod"}}, locks: tt.marks, locked: guards.Locked{}}
			_, err := e.recoverLocal(t.Context())
			if diff := cmp.Diff(tt.forgotten, grouper.forgotten); diff != "" {
				t.Fatalf("put aside (-want +got):\n%s", diff)
			}
			if _, refused := errors.AsType[*repository.Refusal](err); refused != tt.refused {
				t.Fatalf("%v, want refused %v", err, tt.refused)
			}
			if diff := cmp.Diff(tt.waits, slices.Sorted(maps.Keys(e.locked)), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("who waits (-want +got):\n%s", diff)
			}
			for member, why := range e.locked {
				if !strings.Contains(why.Error(), "the key is another one") || !strings.Contains(why.Error(), "chant unlock 0123456789ab") {
					t.Errorf("%s is told: %v", member, why)
				}
			}
		})
	}
}

// localJournals has journals that can be read.
type localJournals struct {
	engine.Grouper

	memo Memo
}

func (j localJournals) Unended() ([]engine.UnendedGroup, error) {
	memo, err := json.Marshal(j.memo)
	return []engine.UnendedGroup{{Journal: "/state/groups/one", Memo: memo}}, err
}

// Recovery may never succeed, for example with a half-written state.
func TestFailedRecoveryExplainsHowToUnlock(t *testing.T) {
	t.Parallel()
	memo := Memo{Commit: "c", Plan: &planning.GroupPlan{ID: "net", Members: []string{"net", "app"}, RunDir: "/runs/one"}}
	broken := engine.Tell(errors.New("its state can't be used"))
	for _, marked := range []bool{true, false} {
		e := &recoverer{
			Stage: &stage.Stage{}, grouper: localJournals{memo: memo}, in: planning.PlanInput{Env: project.Env{Name: "prod"}}, locked: guards.Locked{},
			Recovery: Recovery{Session: &planning.Session{}, Reopen: func(context.Context, Memo) (*planning.Session, error) { return nil, broken }},
		}
		if marked {
			e.locks.Begin(record.OpenGroup{ID: memo.Plan.LockID(), Members: memo.Plan.Members})
		}
		if _, err := e.recoverLocal(t.Context()); err != nil {
			t.Fatal(err)
		}
		why := e.locked.Of("app")
		if why == nil || !strings.Contains(why.Error(), "its state can't be used") || !strings.Contains(why.Error(), "/state/groups/one") {
			t.Fatalf("app is told: %v", why)
		}
		if says := strings.Contains(why.Error(), "chant unlock "+memo.Plan.LockID()); says != marked {
			t.Errorf("marked %v, and app is told: %v", marked, why)
		}
	}
}

// The outputs of a locked group may be outdated.
func TestReaderOfLockedGroupIsNotResumed(t *testing.T) {
	t.Parallel()
	var proj project.Project
	for _, name := range []string{"net", "app"} {
		node, err := declare.Parse(fmt.Appendf(nil, `{"name":%q,"dependsOn":[],"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":%[1]q}]}]}`, name), "x.component.json")
		stagetest.Must(t, err)
		c, err := project.ParseComponent(node)
		stagetest.Must(t, err)
		proj.Components = append(proj.Components, c)
	}
	open := guards.Locked{}
	open.Add([]string{"net"}, "0123456789ab", repository.Refusef("net is open"))
	for name, tt := range map[string]struct {
		planned planning.PlannedMember
		waits   bool
	}{
		"net":  {waits: true},
		"app":  {planned: planning.PlannedMember{Reads: []run.InputRead{{From: "net", Output: "x"}}}, waits: true},
		"data": {planned: planning.PlannedMember{Unknown: []project.Read{{Component: "net", Output: "x"}}}, waits: true},
		"web":  {planned: planning.PlannedMember{Reads: []run.InputRead{{From: "app", Output: "x"}}}},
	} {
		if why := LockOn(open, proj, name, &tt.planned); (why != nil) != tt.waits {
			t.Errorf("%s: %v, want it to wait: %v", name, why, tt.waits)
		}
	}
}
