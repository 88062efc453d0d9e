package deploying

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/lifecycle"
	"github.com/chant-bot/chant/engine/plans/warden"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// read does the work of a step that changes nothing.
func (r *opRun) read(ctx context.Context, index int) (err error) {
	s := r.steps[index]
	switch s.Kind {
	case project.OpTerraformPlan:
		err = r.planRoot(ctx, s)
	case project.OpLifecyclePlan:
		err = r.planStacks(ctx, s)
	case project.OpReadPart:
		err = r.readPart(s)
	default:
		err = r.compose(index)
	}
	if err != nil {
		return repository.Refusef("%s:%d: %s: %s", s.File, s.Line, cmp.Or(s.Member, s.Kind), r.session.Words(ctx, err))
	}
	return nil
}

func (r *opRun) planRoot(ctx context.Context, s *opStep) error {
	set, err := r.plans.GatedStep(ctx, s.root)
	if err != nil {
		return err
	}
	for _, apply := range r.steps {
		if apply.job != nil && apply.Member == s.Member {
			apply.task.Set = set
		}
	}
	doc := set.Document
	s.evidence = set.Side().Evidence[s.Member]
	part := changeset.Part{Member: doc.Members[0], Entries: doc.Entries, SideEffects: doc.SideEffects, Inexact: doc.Inexact}
	return r.planned(s, part, set.Sources[s.Member], set.Nothing()[s.Member])
}

func (r *opRun) planStacks(ctx context.Context, s *opStep) error {
	in := r.session.Input()
	p, _ := in.Checkout.Workspace.ProjectOf(in.Project, s.OpStep)
	env := cmp.Or(s.Env, in.Env.Name)
	set, err := r.host.PlanStacks(ctx, r.session.Stage, in.Checkout.Workspace.Declaration, p.ProjectName, env)
	if err != nil {
		return err
	}
	for _, w := range slices.Concat(set.Warnings, report.Problems(set.Details())) {
		r.session.Progress("warning: " + s.Member + ": " + w)
	}
	text, err := json.Marshal(lifecycle.Of(env, set.Document))
	if err != nil {
		return err
	}
	// The JSON hides sensitive values, so add the digest of the steps' own plans, which changes with those values.
	return r.adapt(s, text, cover.SourcesHash(set.Sources)+" "+set.Document.Digest.String())
}

func (r *opRun) readPart(s *opStep) error {
	text, err := r.host.ReadFile(path.Join(r.session.Input().Project.Dir, s.PlanFile))
	if errors.Is(err, fs.ErrNotExist) {
		return repository.Refusef("%s does not exist; have %s write its plan there before this Op runs", s.PlanFile, s.Planner)
	}
	if err == nil {
		err = r.adapt(s, text, "")
	}
	if err != nil {
		return repository.Refusef("%s: %v", s.PlanFile, err)
	}
	return nil
}

// adapt converts the JSON plan of `chant lifecycle plan`, or of a warden, into a step's part of the change set.
func (r *opRun) adapt(s *opStep, text []byte, source string) error {
	plan, err := digest.Decode(text)
	if err != nil {
		return err
	}
	var part changeset.Part
	if s.Planner == "warden" {
		part, err = warden.Part(s.Member, plan, warden.Options{Lexicon: s.Lexicon})
	} else {
		part, err = lifecycle.Part(s.Member, plan, lifecycle.Options{Lexicon: s.Lexicon})
	}
	if err != nil {
		return err
	}
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	if err != nil {
		return err
	}
	return r.planned(s, part, source, cover.Nothing(doc, s.Member, true))
}

// planned stores a member's plan. Its source includes the Op, which decides what an approval leads to.
func (r *opRun) planned(s *opStep, part changeset.Part, source string, nothing bool) error {
	switch m := part.Member; {
	case m.Status != changeset.Planned:
		return repository.Refusef("%s", cmp.Or(m.Error, "it failed to plan"))
	case m.Provisional:
		return repository.Refusef("it is planned on mock outputs, which no approval covers; apply what it depends on in an earlier phase")
	}
	op, err := r.op.Component.Node.ToValue()
	if err != nil {
		return err
	}
	d, err := digest.Of("op-member-source", digest.ArrayOf(op, digest.StringOf(source)))
	s.part, s.source, s.nothing = part, d.String(), nothing
	return err
}

// compose joins the plans that a step combines or asks to approve, and shows them.
func (r *opRun) compose(index int) error {
	var parts []changeset.Part
	for _, i := range r.op.Parts(index) {
		parts = append(parts, r.steps[i].part)
	}
	doc, err := changeset.Compose(parts, r.session.Version)
	if err != nil {
		return repository.Refusef("%v", err)
	}
	r.steps[index].document = doc
	r.host.Show(doc)
	return nil
}
