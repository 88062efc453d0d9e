package auditing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// tracer checks one apply record.
type tracer struct {
	*environment

	record    record.Apply
	policy    guards.Policy
	approvals []Approval
	waivers   []Approval
	rules     []project.Rule
	// problems says by op why a merge's approval was not valid.
	problems map[string]gate.Reason
	// earlier are the plans approved at the gates of earlier commits of the range.
	earlier []cover.Merge
	// votes are the approvals of single people that the record names.
	votes rootstate.Votes
	// ops are those whose gates an unfinished run may have passed.
	ops []string
	// members are those that the apply finished. It is empty if all applied together.
	members        []string
	declaredByRoot bool
}

// newTracer loads the approval settings that were in force for an apply.
func (e *environment) newTracer(ctx context.Context, r record.Apply) (t *tracer, err error) {
	t = &tracer{environment: e, record: r, approvals: []Approval{}, problems: map[string]gate.Reason{}}
	if d, err := e.client.Declaration(ctx, r.Commit); err == nil { // policyOf reports an error
		t.declaredByRoot = slices.ContainsFunc(d.Envs(e.name), func(env project.Env) bool { return env.Name == e.name && env.ByRoot })
	}
	t.policy, err = e.policyOf(ctx, r)
	if err == nil {
		t.trustRedactions(t.policy.Identity)
		t.members, err = t.finished()
	}
	if err == nil {
		t.rules, _, err = repository.OwnerRules(ctx, e.client.Approvers(t.policy.Env, nil), e.snap, e.projectName)
		t.rules = append(t.rules, central.Owners(r.Central)...)
	}
	return t, err
}

func (e *environment) trace(ctx context.Context, r record.Apply) error {
	t, err := e.newTracer(ctx, r)
	if err == nil {
		err = t.check()
	}
	roots, rootsErr := e.takeApplied(r)
	// The oldest ledgers do not record failed attempts. One of those may have made changes before this empty apply, so
	// report its changes as unknown.
	if r.Via == record.ViaNothing && len(t.approvals) > 0 && !e.logsRunsAt(r.Timestamp) {
		roots = nil
	}
	e.traced = append(e.traced, r)
	e.report.Applies = append(e.report.Applies, Apply{
		Env: e.name, Project: e.projectName, Commit: r.Commit, Base: r.Base, Timestamp: r.Timestamp, Via: r.Via, Approvals: t.approvals,
		Correction: r.Correction, Partial: isPart(r), Members: t.members, Waivers: t.waivers, Changed: roots, Central: r.Central,
	})
	return cmp.Or(err, rootsErr)
}

// policyOf returns the policy that was in force for an apply.
func (e *environment) policyOf(ctx context.Context, r record.Apply) (guards.Policy, error) {
	tip := r.Commit
	if at, known := e.index[r.Rules]; known && at < e.index[r.Commit] {
		tip = r.Rules
	}
	d, err := e.client.Declaration(ctx, tip)
	if problem := repository.ForUser(err); problem != nil {
		e.gap(r.Commit, codeUnreadable, "its declaration is not valid: "+problem.Error())
		d, err = e.current, nil
	}
	if err != nil {
		return guards.Policy{}, err
	}
	envs := slices.Concat(d.Envs(e.name), e.current.Envs(e.name), []project.Env{{Name: e.name, Gate: project.DefaultGate}})
	p := guards.PolicyOf(d, envs[slices.IndexFunc(envs, func(env project.Env) bool { return env.Name == e.name })])
	m, err := repository.ReadMerge(e.snap, e.prefix, e.name, tip)
	held := []string{r.Base} // without a merge record, the base's settings still hold
	if err == nil && m != nil {
		held = m.HeldRules
	}
	earlier, err := repository.DeclarationsAt(ctx, e.client, e.snap, e.name, e.projectName, held)
	return guards.Under(guards.Beside(p, earlier...), r.Central), err
}

func (t *tracer) fail(code, message string) { t.gap(t.record.Commit, code, message) }

func (t *tracer) check() error {
	gaps := len(t.report.Gaps)
	all := t.readMerges()
	t.listWaivedRules(all)
	merges := all
	if len(t.members) > 0 && (isPart(t.record) || len(t.ahead) > 0) {
		merges = lineage.Carried(t.span(all), t.members)
	}
	gated, err := t.checkGates(merges)
	if err != nil {
		return err
	}
	if err := t.checkDocument(); err != nil {
		return err
	}
	switch r := t.record; {
	case r.Via == record.ViaNothing: // check the merges anyway: an earlier attempt may have applied them
		_, err = t.checkMerges(merges)
	case r.Via == record.ViaMerges:
		err = t.checkCoverage(merges, gated)
	case r.Via == record.ViaRelease && len(t.approvals) == 0:
		err = t.checkUngatedRelease(merges)
	case r.Via == record.ViaGate && len(t.report.Gaps) == gaps && !slices.ContainsFunc(t.approvals, t.opensApply):
		t.fail(string(gate.CodeNotApproved), "no gate has an approval of the applied plan "+r.Digest.String())
	}
	if err != nil || len(t.report.Gaps) > gaps {
		return err
	}
	return t.checkApprovers(all)
}

// checkApprovers reports each approver whom the apply's record names, but whose approval the ledger lacks.
func (t *tracer) checkApprovers(merges []record.Merge) error {
	for _, who := range t.record.ApprovedBy {
		if found, err := t.approvedAnywhere(who, merges); err != nil {
			return err
		} else if !found {
			t.fail(string(gate.CodeNotApproved), "its record names "+who+" as an approver, but the ledger has no such approval")
		}
	}
	return nil
}

// opensApply reports whether an approval is of the applied plan, at a gate of this commit or a release.
func (t *tracer) opensApply(a Approval) bool {
	return digest.Same(a.Digest, t.record.Digest) && (a.Op == project.OpGreen(t.record.Commit, t.projectName) || a.Op == applying.PromoteOp)
}

// approvedAnywhere reports whether a user approved at any gate of the range. It includes an approval that a later one
// replaced, and one under which an unfinished attempt applied part of the range.
func (t *tracer) approvedAnywhere(who string, merges []record.Merge) (bool, error) {
	ops := slices.Clone(t.ops)
	for _, a := range t.approvals {
		ops = append(ops, a.Op)
	}
	for _, commit := range t.applied() {
		ops = append(ops, project.OpGreen(commit, t.projectName))
	}
	for _, m := range merges {
		if m.PR != nil {
			ops = append(ops, m.Op)
		}
	}
	for _, op := range ops {
		file, err := t.gateFile(op)
		if err != nil || slices.ContainsFunc(file.all, func(r gate.Record) bool { return r.ResolvedBy == who }) {
			return err == nil, err
		}
	}
	return false, nil
}

func (e *environment) records() history.Records { return history.In(e.snap, e.prefix, e.name) }

// readMerges returns the merge records of the applied range, newest first.
func (t *tracer) readMerges() []record.Merge {
	merges, unreadable := t.records().Merges(t.applied())
	for _, file := range unreadable {
		t.fail(codeUnreadable, file.Path+": "+file.Err.Error())
	}
	return merges
}

// recorded returns the merge records of the applied range, like readMerges, but reports no gaps.
func (t *tracer) recorded() []record.Merge {
	merges, _ := t.records().Merges(t.applied())
	return merges
}

func (t *tracer) applied() []string {
	return repository.SHAs(t.line[t.index[t.record.Commit]:t.index[t.record.Base]])
}

// checkGates verifies the gates that the apply passed, and returns the members of their plans.
func (t *tracer) checkGates(merges []record.Merge) (gated map[string]bool, err error) {
	inferred, err := t.inferGates()
	if err != nil {
		return nil, err
	}
	gated = map[string]bool{}
	for i, g := range slices.Concat(inferred, t.record.Gates) {
		if g.Approver != "" {
			if err := t.checkVote(g, t.recorded()); err != nil {
				return nil, err
			}
			continue
		}
		if at := slices.IndexFunc(t.applied(), func(c string) bool { return project.OpGreen(c, t.projectName) == g.Op }); at > 0 {
			if err := t.checkEarlierGate(g, t.applied()[at], merges); err != nil {
				return nil, err
			}
			continue
		}
		if project.OfChange(g.Op) && g.Op != project.OpGreen(t.record.Commit, t.projectName) {
			t.fail(codeUncovered, "its record names "+g.Op+", which is not a gate of this commit")
			continue
		}
		if project.DriftOf(g.Gate) != t.record.Correction { // a gate of another apply of this commit
			continue
		}
		q := gate.Query{Op: g.Op, Gate: g.Gate, Env: t.name, Digest: g.Digest, OnlyEnv: t.policy.OnlyEnv, Rule: t.policy.Rule(g.Op, g.Gate)}
		v, err := t.decideAt(q, g, merges)
		switch {
		case err != nil:
			return nil, err
		case v.Open && t.isRootsGate(g):
			if err := t.addEarlier(q, v, t.record.Commit); err != nil {
				return nil, err
			}
		case v.Open:
			t.count(q, v)
			for _, m := range cmp.Or(guards.ApprovedDocument(t.snap, t.prefix, *v.Basis), &changeset.Document{}).Members {
				gated[m.Member] = true
			}
		case i >= len(inferred) || t.record.Sources == "" && t.record.Via != record.ViaNothing && digest.Same(g.Digest, t.record.Digest):
			t.fail(string(v.Code), g.Op+" "+g.Gate+": "+v.Message)
		}
	}
	return gated, nil
}

// checkEarlierGate verifies an approval at the gate of an older commit in the range, and adds its plan to t.earlier.
func (t *tracer) checkEarlierGate(g record.Gate, commit string, merges []record.Merge) error {
	merges = slices.DeleteFunc(slices.Clone(merges), func(m record.Merge) bool { return t.index[m.Commit] < t.index[commit] })
	q := gate.Query{Op: g.Op, Gate: g.Gate, Env: t.name, Digest: g.Digest, Rule: t.policy.Rule(g.Op, g.Gate)}
	v, err := t.decideAt(q, g, merges)
	if err != nil || !v.Open {
		t.fail(string(v.Code), g.Op+" "+g.Gate+": "+v.Message)
		return err
	}
	return t.addEarlier(q, v, commit)
}

// decideAt decides a gate of an apply, whose plan includes merges.
func (t *tracer) decideAt(q gate.Query, g record.Gate, merges []record.Merge) (gate.Verdict, error) {
	if !project.OfChange(g.Op) {
		return t.decide(q, gate.Facts{Sources: g.Sources}, t.releaseRule(g, merges))
	}
	rule, err := t.reviewRule(g, merges)
	if err != nil {
		return gate.Verdict{}, err
	}
	covers := t.isRootsGate(g) || g.Op != project.OpGreen(t.record.Commit, t.projectName)
	return t.decide(q, gate.Facts{Sources: g.Sources, Owners: gate.Owners{ByMember: covers}}, rule)
}

// addEarlier adds the plan of a commit's open gate to t.earlier, for checkCoverage.
func (t *tracer) addEarlier(q gate.Query, v gate.Verdict, commit string) error {
	t.count(q, v)
	side, err := guards.SideUnder(q.Rule, t.snap, t.prefix, *v.Basis)
	t.earlier = append(t.earlier, cover.Merge{
		AtGate: true, Commit: commit, Op: q.Op, Gate: q.Gate, Digest: q.Digest, Side: side, Lacks: v.Lacks,
		OnTopOf: lineage.OnTopOf(t.applied(), commit), Applied: history.AppliedUnder(t.snap, t.prefix, t.policy, *v.Basis, commit, commit),
	})
	return err
}

// inferGates finds the gates that an apply's record may not name: those that an earlier attempt passed, and all of them
// in the oldest records.
func (t *tracer) inferGates() ([]record.Gate, error) {
	if t.record.Correction > 0 || t.byRoot() { // such a record names all its gates
		return nil, nil
	}
	var gates []record.Gate
	green := project.OpGreen(t.record.Commit, t.projectName)
	ops := []string{green, applying.PromoteOp}
	if t.record.Via == record.ViaRelease && t.record.Sources == "" {
		files, err := t.snap.List(t.prefix + "_gates")
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if op := strings.TrimSuffix(file, ".jsonl"); !project.OfChange(op) {
				ops = append(ops, op)
			}
		}
	}
	for _, op := range ops {
		file, err := t.gateFile(op)
		if err != nil {
			return nil, err
		}
		approvals := file.approvals[t.record.Digest.Hex()]
		if op == green {
			approvals = file.all
		}
		for _, r := range approvals {
			if g := (record.Gate{Op: op, Gate: r.Gate, Digest: r.PlanDigest}); cmp.Or(r.Environment, t.name) == t.name && !slices.Contains(gates, g) {
				gates = append(gates, g)
			}
		}
	}
	return gates, nil
}

// checkMerge verifies the approval of a merge, and returns its plan for checkCoverage.
func (t *tracer) checkMerge(m record.Merge) (cover.Merge, error) {
	q, facts := history.MergeQuery(t.policy, m)
	v, err := t.decide(q, facts, excluding(m.Authors))
	if err != nil {
		return cover.Merge{}, err
	}
	switch {
	case !v.Open:
		t.problems[m.Op] = v.Reason
	case m.Op != project.OpPull(*m.PR, t.projectName) || q.Rule.Signed() && v.Basis.Sources != facts.Sources:
		t.problems[m.Op] = gate.Reason{Code: gate.CodeOtherSources, Message: "the merge record does not match the approval"}
	default:
		t.count(q, v)
	}
	side, err := history.MergeSide(t.snap, t.prefix, t.policy, m)
	merge := cover.Merge{PR: *m.PR, Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved, Revoked: t.problems[m.Op].Code != "", Side: side}
	merge.Lacks, merge.Unwaived = v.ForMerge()
	if v.Basis != nil {
		merge.OnTopOf = lineage.OnTopOf(t.applied(), v.Basis.Base)
		merge.Applied = history.AppliedUnder(t.snap, t.prefix, t.policy, *v.Basis, v.Basis.Base, m.Commit)
	}
	return merge, err
}

func (t *tracer) checkMerges(merges []record.Merge) (approved []cover.Merge, err error) {
	for _, m := range merges {
		if m.Approved == nil {
			continue
		}
		merge, err := t.checkMerge(m)
		if err != nil {
			return nil, err
		}
		approved = append(approved, merge)
	}
	return approved, nil
}

// checkDocument reports an edit to the plan of an apply that passed a gate. A plan that seemed to show
// a secret was never stored.
func (t *tracer) checkDocument() error {
	if t.record.Via != record.ViaGate && t.record.Via != record.ViaRelease || t.record.Digest.IsZero() {
		return nil
	}
	path := record.DocumentPath(t.prefix, t.record.Digest)
	_, stored, readErr := t.snap.Read(path)
	plan, err := guards.ApprovedSide(t.snap, t.prefix, t.record.Digest, "")
	if err = cmp.Or(readErr, err); err == nil && stored && plan.Doc == nil {
		t.fail(codeUnreadable, "the applied plan "+path+" was edited")
	}
	return err
}

// checkCoverage checks again that approved plans covered the apply's plan. Members that passed a later gate are exempt.
// So are those that could not be planned at first, because they later passed a gate or had no changes.
func (t *tracer) checkCoverage(merges []record.Merge, gated map[string]bool) error {
	plan, err := guards.ApprovedSide(t.snap, t.prefix, t.record.Digest, t.record.Sources)
	if err != nil {
		return err
	}
	if plan.Doc == nil && t.byRoot() && slices.ContainsFunc(t.earlier, func(m cover.Merge) bool { return m.Doc == nil && digest.Same(m.Digest, t.record.Digest) }) {
		return nil // the plan showed a secret, and was approved by its digest
	}
	if plan.Doc == nil {
		t.fail(codeMissing, "the applied plan "+t.record.Digest.String()+" is not on the ledger, or was edited")
		return nil
	}
	approved, err := t.checkMerges(merges)
	if err != nil {
		return err
	}
	if t.record.Sources == "" { // older versions of chant recorded no sources
		plan.Sources = map[string]string{}
		for _, m := range slices.Backward(approved) {
			plan.Sources = plan.WithSources(m.Sources).Sources
		}
	}
	if !t.policy.Rule(project.OpGreen(t.record.Commit, t.projectName), t.policy.Env.Gate).Signed() {
		plan.SameCode = rootstate.SameCode(merges, plan.Sources)
	}
	approved = slices.Concat(t.earlier, approved)
	slices.SortStableFunc(approved, func(a, b cover.Merge) int { return t.index[a.Commit] - t.index[b.Commit] })
	var sides []cover.Side
	for _, p := range approved {
		sides = append(sides, p.Side)
	}
	for _, v := range t.votes {
		sides = append(sides, v.Side)
	}
	plan = plan.AssumingUnhidden(sides...)
	verdicts, err := t.cover(approved, plan, merges)
	if err != nil {
		return err
	}
	for _, v := range verdicts {
		m, _ := plan.Doc.Member(v.Member)
		if v.By == nil && !gated[v.Member] && !m.ReadsUnknown() && !m.Provisional && !cover.Nothing(plan.Doc, v.Member, true) {
			t.uncovered(v, approved)
		}
	}
	return nil
}

func (t *tracer) uncovered(v cover.Verdict, merges []cover.Merge) {
	reason := gate.Reason{Code: codeUncovered, Message: v.Reason}
	if i := slices.IndexFunc(merges, func(m cover.Merge) bool { return cover.Shows(m.Doc, v.Member) }); i >= 0 && merges[i].Revoked {
		reason = t.problems[merges[i].Op]
		reason.Message = merges[i].Op + ": " + reason.Message
	}
	t.fail(string(reason.Code), fmt.Sprintf("%s is not covered: %s", v.Member, reason.Message))
}

// checkUngatedRelease traces a release that passed no gate to the approvals of its merges.
func (t *tracer) checkUngatedRelease(merges []record.Merge) error {
	for _, commit := range t.applied() {
		i := slices.IndexFunc(merges, func(m record.Merge) bool { return m.Commit == commit })
		if i >= 0 && merges[i].Approved == nil && merges[i].Status == string(report.Nothing) {
			continue
		}
		if i < 0 || merges[i].Approved == nil {
			t.fail(codeUncovered, "it was released without a gate, and its commit "+project.Short(commit)+" has no approval")
			continue
		}
		merge, err := t.checkMerge(merges[i])
		if err != nil {
			return err
		}
		if problem := t.problems[merge.Op]; merge.Revoked {
			t.fail(string(problem.Code), merge.Op+": "+problem.Message)
		}
	}
	return nil
}
