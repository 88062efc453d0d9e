package kindtest

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// wired returns a target that reads value from an upstream output.
func (s *suite) wired(value string, sensitive bool) (engine.Target, []project.Read) {
	target := s.target(value)
	if sensitive {
		target.Secrets = []digest.Value{digest.StringOf(value)}
	}
	return target, []project.Read{{Source: project.FromOutput, Component: "upstream", Output: "value", Path: s.Wire(s.T, target, value)}}
}

func (s *suite) shape(target engine.Target, unknown []project.Read) (cover.PlanShape, engine.Planned) {
	s.Helper()
	previewer, ok := s.driver().(kinds.Previewer)
	if !ok {
		s.Fatal("the driver is not a kinds.Previewer")
	}
	target.PlanOnly = true
	if len(target.Secrets) > 0 {
		target.Secrets = []digest.Value{digest.NullValue()}
	}
	p, err := previewer.Preview(s.Context(), target, unknown, s.sink)
	s.check(err)
	shape, err := cover.NewShape(p.Part, nil)
	s.check(err)
	return shape, p
}

// preview checks the preview of a creation, and then of an update.
func (s *suite) preview(sensitive bool) {
	deployed := ""
	for _, value := range []string{"first-value", "second-value"} {
		shape, preview := s.shape(s.wired("first-value", sensitive))
		if other, _ := s.shape(s.wired("another", sensitive)); !digest.Same(*shape.Member.PlanDigest, *other.Member.PlanDigest) {
			s.Error("the shape depends on the value in the unknown field")
		}
		target, _ := s.wired(value, sensitive)
		s.wantDeployed(target, deployed)
		p := s.plan(target)
		if ok, reason := shape.Covers(p.Part); !ok || preview.Engine != p.Engine || preview.State != p.State {
			s.Errorf("the preview for %q does not cover the plan for %q: %s", preview.Engine, p.Engine, reason)
		}
		s.wantNothingElseCovered(shape, p.Part, !sensitive && deployed == "")
		s.apply(p)
		deployed = value
	}
}

func (s *suite) wantNothingElseCovered(shape cover.PlanShape, plan changeset.Part, hasKnown bool) {
	extra, stronger, revalued := plan.Entries[0], slices.Clone(plan.Entries), slices.Clone(plan.Entries)
	extra.Address += "-extra"
	stronger[0].Action, stronger[0].Disruption = changeset.Replace, "replace"
	others := map[string][]changeset.Entry{"an extra entry": append(slices.Clip(plan.Entries), extra), "a stronger action": stronger}
	if hasKnown {
		others["other known values"] = revalued
		for i := range revalued {
			revalued[i].Attributes = slices.Clone(revalued[i].Attributes)
			for k := range revalued[i].Attributes {
				revalued[i].Attributes[k].After = digest.StringOf("changed")
			}
		}
	}
	for name, entries := range others {
		plan.Entries = entries
		if ok, _ := shape.Covers(plan); ok {
			s.Errorf("the shape covers %s", name)
		}
	}
}
