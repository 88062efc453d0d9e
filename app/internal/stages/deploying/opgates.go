package deploying

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// usedBy is named as the author of the revocation that ends an approval once its run has used it.
const usedBy = "the run that used it"

// gatesOpen checks a gate when the run reaches it. Before a root applies, it checks the earlier
// gates again, and those of the root's component, which an Op must not bypass.
func (r *opRun) gatesOpen(ctx context.Context, ref stepref.Ref) (bool, error) {
	index := r.indexOf(ref)
	s := r.steps[index]
	if s.Gate != nil {
		return r.ask(ctx, index)
	}
	if s.job == nil || r.steps[s.Reads[0]].nothing {
		return true, nil
	}
	for i, earlier := range r.steps {
		if earlier.Gate != nil && r.op.Before(i, index) {
			if open, err := r.ask(ctx, i); err != nil || !open {
				return false, err
			}
			r.log.pass(ref, earlier.answer)
		}
	}
	return s.job.gatesOpen(ctx, ref)
}

// roots returns the roots that the Op plans, as the keys of a map for prepareGates. If there are none, the Op's name is
// the only key.
func (r *opRun) roots() map[string][]string {
	roots := map[string][]string{}
	for _, s := range r.steps {
		if s.Kind == project.OpTerraformPlan {
			roots[s.Member] = nil
		}
	}
	if len(roots) == 0 {
		roots[r.op.Name] = nil
	}
	return roots
}

// ask decides a gate of the Op. One whose plans change nothing is open.
func (r *opRun) ask(ctx context.Context, index int) (open bool, err error) {
	s := r.steps[index]
	// Leave Side.Code unset, so that an approval covers only a plan with exactly the same sources.
	side, nothing, holes := cover.Side{Sources: map[string]string{}, Evidence: map[string]*terraform.Evidence{}}, map[string]bool{}, map[string][]string{}
	due := false
	for _, i := range r.op.Parts(index) {
		p := r.steps[i]
		side.Sources[p.Member], nothing[p.Member], due = p.source, p.nothing, due || !p.nothing
		if p.evidence != nil {
			side.Evidence[p.Member] = p.evidence
		}
		for _, h := range p.part.Member.Holes {
			if h.Type == changeset.InputHole {
				holes[p.Member] = append(holes[p.Member], h.Address)
			}
		}
	}
	if !due {
		s.answer.Reason = "no changes to approve"
		return true, nil
	}
	from := r.steps[s.Reads[0]]
	if from.document != nil {
		s.document = from.document
	} else if s.document == nil {
		if err := r.compose(index); err != nil {
			return false, err
		}
	}
	bound := s.document.Digest
	side.Doc = s.document
	if from.Kind == project.OpTerraformPlan {
		bound = *from.part.Member.PlanDigest
	}
	gates, err := r.gates()
	if err != nil {
		return false, err
	}
	q := gates.Question(r.op.Name, s.Gate.Name, bound, "").AtStep(s.Gate).About(side, nothing)
	q.Plan.Holes = holes
	if q.Description == "" {
		q.Description = r.op.Overview
	}
	answer, err := q.Answer(ctx)
	if err != nil {
		return false, err
	}
	if guards.RevokedBy(answer) == usedBy {
		answer.Code, answer.Reason = gate.CodeNotApproved, "not approved yet; an earlier run used the last approval"
	}
	switch {
	case answer.Approved && !s.answer.Approved:
		r.session.Progress(fmt.Sprintf("%s is approved by %s", s.Gate.Name, strings.Join(answer.ApprovedBy, ", ")))
	case !answer.Approved && r.result.Gate == nil:
		r.result.Gate, r.result.Waiting, r.result.Shown = &answer, s.document, guards.ShownOf(side)
	}
	s.answer = answer
	return answer.Approved, nil
}

// useApprovals revokes the approvals under which a root applied or the run completed. An Op's gates are the same for
// every commit, so an old approval would otherwise open them whenever the same plan came back.
func (r *opRun) useApprovals(ctx context.Context) error {
	for i, s := range r.steps {
		appliedUnder := func(other *opStep) bool {
			return r.op.Binds(i, slices.Index(r.steps, other)) && (other.state.Status == run.Applied || other.state.Status == run.Unknown)
		}
		if !s.answer.Approved || r.result.Status != fanout.OK && !slices.ContainsFunc(r.steps, appliedUnder) {
			continue
		}
		act := gate.Act{Op: r.op.Name, Gate: s.Gate.Name, Env: r.in.Env, By: usedBy, Note: "used at commit " + r.in.Commit, Origin: "cli"}
		if err := r.revoke(ctx, act); err != nil {
			return fmt.Errorf("the approval was used but is still valid; end it with chant revoke %s %s --env %s: %w", act.Op, act.Gate, act.Env, err)
		}
	}
	return nil
}

func (r *opRun) revoke(ctx context.Context, act gate.Act) error {
	written, err := approving.Revoke(ctx, r.session.Stage, r.in.Client, approving.Revocation{Act: act, Prefix: project.LedgerPrefix(r.in.Project)})
	if written.Warning != "" {
		r.warnOnce([]string{written.Warning})
	}
	return err
}
