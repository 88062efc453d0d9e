package planning

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/google/go-cmp/cmp"
)

// moving is a driver whose plans change the outputs in moves. It can plan any root in a group, except refused.
type moving struct {
	stagetest.Hostile
	moves   map[string][]string // by member
	refused string

	mu    sync.Mutex
	calls []string // members that were planned, by call
}

var _ engine.Grouper = (*moving)(nil)

func (d *moving) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return d, nil
}

func (d *moving) called(members ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.calls = append(d.calls, strings.Join(members, " "))
}

func (d *moving) Plan(_ context.Context, t engine.Target, _ engine.Sink) (engine.Planned, error) {
	d.called(t.Member)
	return engine.Planned{Part: stagetest.PlannedPart(t.Member), Moves: d.moves[t.Member]}, nil
}

func (*moving) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return map[string]engine.Output{"id": {Value: digest.StringOf("1")}}, nil
}

func (d *moving) PlanGroup(_ context.Context, t engine.GroupTarget, _ engine.Sink) (engine.PlannedGroup, error) {
	var names []string
	p := engine.PlannedGroup{}
	for _, m := range t.Members {
		name := m.Target.Member
		names = append(names, name)
		if name == d.refused {
			p.Fallbacks = append(p.Fallbacks, engine.GroupFallback{Member: name, Kind: report.FallbackConfig, Reason: "a test"})
		}
		p.Members = append(p.Members, engine.PlannedMember{Member: name, Part: stagetest.PlannedPart(name), Moves: d.moves[name]})
	}
	d.called(names...)
	return p, nil
}

func TestReaderOfChangingOutputIsAHole(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		compose string
		written []string
		refused string
		moves   map[string][]string
		unknown []string // "app net.id"
		groups  []string
		calls   []string
	}{
		"nothing moves": {
			"off", []string{"net", "app net"}, "", map[string][]string{"net": {"cidr"}}, nil, nil, []string{"app", "net"},
		},
		"a chain is one of holes": {
			"off", []string{"net", "app net", "web app"}, "", map[string][]string{"net": {"id"}},
			[]string{"app net.id", "web app.id"}, nil, []string{"app", "net", "web"},
		},
		"in the middle of a chain": {
			"off", []string{"net", "app net", "web app"}, "", map[string][]string{"app": {"id"}},
			[]string{"web app.id"}, nil, []string{"app", "net", "web"},
		},
		"a group carries it": {
			"auto", []string{"net", "app net"}, "", map[string][]string{"net": {"id"}, "app": {"id"}}, nil, []string{"net app"}, []string{"net app"},
		},
		"into a group, which goes on without the reader": {
			"auto", []string{"zone", "net", "app net", "web app zone"}, "zone", map[string][]string{"zone": {"id"}},
			[]string{"web zone.id"}, []string{"net app"},
			[]string{"net app", "net app web", "net zone app web", "web", "zone"},
		},
		"into a group, which falls apart": {
			"auto", []string{"zone", "net zone", "app net"}, "zone", map[string][]string{"zone": {"id"}},
			[]string{"app net.id", "net zone.id"}, nil,
			[]string{"app", "net", "net app", "zone", "zone net app"},
		},
		"out of a group": {
			"auto", []string{"net", "app net", "web app"}, "web", map[string][]string{"net": {"id"}, "app": {"id"}},
			[]string{"web app.id"}, []string{"net app"}, []string{"net app", "net app web", "web"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			driver := &moving{moves: tt.moves, refused: tt.refused}
			_, _, _, set := planned(t, driver, stagetest.Readers(t, tt.compose, tt.written...))
			var unknown, groups []string
			for name, m := range set.Members {
				doc, _ := set.Document.Member(name)
				if len(doc.Holes) != len(m.Unknown) || len(m.Unknown) > 0 && len(m.Reads) > 0 || m.Error != "" {
					t.Errorf("%s has holes %v and reads %v: %s", name, doc.Holes, m.Reads, m.Error)
				}
				for _, r := range m.Unknown {
					unknown = append(unknown, fmt.Sprintf("%s %s.%s", name, r.Component, r.Output))
				}
			}
			for _, g := range set.Groups {
				groups = append(groups, strings.Join(g.Members, " "))
			}
			slices.Sort(unknown)
			slices.Sort(driver.calls)
			for what, diff := range map[string]string{
				"unknown": cmp.Diff(tt.unknown, unknown), "groups": cmp.Diff(tt.groups, groups), "planned": cmp.Diff(tt.calls, driver.calls),
			} {
				if diff != "" {
					t.Errorf("%s (-want +got):\n%s", what, diff)
				}
			}
		})
	}
}

// An output that differs in every plan must not cause a second apply.
func TestAppliedComponentChangesNoOutputs(t *testing.T) {
	t.Parallel()
	update := changeset.Entry{Member: "net", Address: "a.b", Action: changeset.Update}
	for name, tt := range map[string]struct {
		applied []string
		part    changeset.Part
		want    int
	}{
		"never applied":                {nil, stagetest.PlannedPart("net"), 1},
		"another one was":              {[]string{"app"}, stagetest.PlannedPart("net"), 1},
		"applied, and changes nothing": {[]string{"net"}, stagetest.PlannedPart("net"), 0},
		"applied, and changes":         {[]string{"net"}, stagetest.PlannedPart("net", update), 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &planner{Session: &Session{Stage: &stage.Stage{}, in: PlanInput{Applied: tt.applied}}}
			moves, err := p.changedOutputs([]*member{{
				name: "net", Ref: stepref.Ref{Component: &project.Component{Name: "net"}}, part: tt.part,
				planned: &PlannedMember{Planned: engine.Planned{Moves: []string{"stamp"}}},
			}})
			if err != nil || len(moves["net"]) != tt.want {
				t.Errorf("moves %v, %v; want %d", moves, err, tt.want)
			}
		})
	}
}
