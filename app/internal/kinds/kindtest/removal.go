package kindtest

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// removal follows one step from its largest version to its destroy.
func (s *suite) removal() {
	if _, lists := s.driver().(kinds.Lister); !lists || s.Resource.Step == nil || s.Field.Step == nil {
		s.Fatal("the driver must be a kinds.Lister, and the fixture must have a Resource and a Field")
	}
	s.removeField()
	s.apply(s.plan(s.with(s.Resource)))
	s.wantExists(s.Resource, true)
	if !s.Whole {
		s.leaveResource()
	}
	s.pruneResource()
	s.destroy()
}

func (s *suite) with(a Addition) engine.Target { return s.targetOf(a.Step(s.member)) }

// after returns the step without an addition that its last applied version had.
func (s *suite) after(a Addition) engine.Target {
	target := s.target("one")
	delete(target.Input, "delete")
	target.Earlier = []engine.EarlierStep{{Target: s.with(a)}}
	return target
}

func pruning(target engine.Target) engine.Target {
	target.Input["delete"] = digest.StringOf("owned-only")
	return target
}

// claimed lets another step declare everything that other does.
func (s *suite) claimed(target, other engine.Target) engine.Target {
	lister, _ := s.driver().(kinds.Lister)
	resources, err := lister.Declared(s.Context(), other)
	s.check(err)
	claims := map[string]string{}
	for _, r := range resources {
		claims[r.ID] = "successor"
	}
	target.Claimed = func(context.Context) (map[string]string, error) { return claims, nil }
	return target
}

// review plans as chant does, and removes the earlier files, which an apply does not get.
func (s *suite) review(target engine.Target) (_ engine.Planned, notices string) {
	s.Helper()
	driver := s.driver()
	lister, _ := driver.(kinds.Lister)
	p, all, err := kinds.StepToPlan{Lister: lister, Target: target}.Plan(s.Context(), driver.Plan, s.sink)
	s.check(err)
	for _, version := range target.Earlier {
		s.check(os.RemoveAll(version.ProjectDir))
	}
	return p, strings.Join(all, "\n")
}

func (s *suite) wantExists(a Addition, want bool) {
	s.Helper()
	if got := a.Exists(s.T, s.target("one")); got != want {
		s.Fatalf("%s exists: %t, want %t", a.Name, got, want)
	}
}

func (s *suite) wantShown(p engine.Planned, a Addition) {
	s.Helper()
	if doc := string(s.document(p).JSON()); p.NoChanges || !strings.Contains(doc, a.Name) {
		s.Fatalf("the plan does not remove %s: %s", a.Name, doc)
	}
}

func (s *suite) wantLeft(target engine.Target, words ...string) {
	s.Helper()
	p, notices := s.review(target)
	if !p.NoChanges {
		s.Fatalf("the plan has changes: %+v", p.Part.Entries)
	}
	for _, word := range words {
		if !strings.Contains(notices, word) {
			s.Errorf("the notices omit %q: %s", word, notices)
		}
	}
}

func (s *suite) removeField() {
	s.apply(s.plan(s.with(s.Field)))
	s.wantExists(s.Field, true)
	p, _ := s.review(s.after(s.Field))
	s.wantShown(p, s.Field)
	s.apply(p)
	s.wantExists(s.Field, false)
}

func (s *suite) leaveResource() {
	driver := s.driver()
	lister, _ := driver.(kinds.Lister)
	_, _, err := kinds.StepToPlan{Lister: lister, Target: s.after(s.Resource)}.Plan(s.Context(), driver.Plan, s.sink)
	if err == nil || !strings.Contains(err.Error(), s.Resource.Name) {
		s.Errorf("a step without the field delete may drop %s: %v", s.Resource.Name, err)
	}
	keeping := s.after(s.Resource)
	keeping.Input["delete"] = digest.StringOf("never")
	s.wantLeft(keeping, s.Resource.Name, "left behind")
	s.wantLeft(s.claimed(pruning(s.after(s.Resource)), s.with(s.Resource)), s.Resource.Name, "successor")
	unsure := pruning(s.after(s.Resource))
	unsure.Claimed = func(context.Context) (map[string]string, error) { return nil, errors.New("unreadable") }
	if _, err := s.driver().Plan(s.Context(), unsure, nil); err == nil {
		s.Error("the step plans a deletion without knowing what other steps declare")
	}
}

// pruneResource deletes what only an unfinished apply has deployed.
func (s *suite) pruneResource() {
	revert := func() engine.Target {
		target := pruning(s.target("one"))
		target.Earlier = []engine.EarlierStep{{Target: pruning(s.target("one")), Same: true}, {Target: s.with(s.Resource), Unfinished: true}}
		return target
	}
	p, notices := s.review(revert())
	s.wantShown(p, s.Resource)
	if notices != "" {
		s.Errorf("a deleted resource has a notice: %s", notices)
	}
	s.wantExists(s.Resource, true)
	s.apply(p)
	s.wantExists(s.Resource, false)
	s.wantDeployed(p.Target, "one")
	s.wantLeft(revert())
}

func (s *suite) destroy() {
	removed := func() engine.Target {
		target := pruning(s.target("one"))
		target.Destroy = true
		return target
	}
	s.wantLeft(s.claimed(removed(), s.target("one")), "successor")
	p, notices := s.review(removed())
	s.wantAction(p, changeset.Delete)
	if !s.denies(p, `"delete"`) {
		s.Error("a policy cannot deny the destroy")
	}
	s.wantDeployed(p.Target, "one")
	if notices != "" {
		s.Errorf("a deleted resource has a notice: %s", notices)
	}
	s.apply(p)
	s.wantDeployed(p.Target, "")
	s.wantLeft(removed())
}
