package auditing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// approvedPlan is a plan that an unfinished run may have relied on.
type approvedPlan struct {
	op string
	// roots are the run's roots that the plan includes.
	roots []string
	// doc is nil if the gate approved a component's declaration instead of a plan, or if the plan seemed to show a secret.
	doc *changeset.Document
	// invalid is set if the approval did not count. lacks names, by root, a missing owner or waiver.
	invalid gate.Reason
	lacks   map[string]string
}

// checkChanges looks for each change of an unfinished run in a plan that had a valid approval. The ledger
// lacks the run's own plan, so values are not compared.
func (t *tracer) checkChanges(roots changelog.Roots) error {
	gaps := len(t.report.Gaps)
	merges := t.readMerges()
	plans, err := t.plansAtGates(roots, merges)
	if err != nil {
		return err
	}
	if t.record.Via == record.ViaRelease {
		err = t.checkReleasedRoots(roots, plans, merges)
	} else {
		err = t.checkAppliedRoots(roots, plans, merges)
	}
	if err != nil || len(t.report.Gaps) > gaps {
		return err
	}
	return t.checkApprovers(merges)
}

func (t *tracer) checkAppliedRoots(roots changelog.Roots, plans []approvedPlan, merges []record.Merge) error {
	ofMerges, err := t.plansOfMerges(roots, merges)
	if err != nil {
		return err
	}
	for _, root := range roots {
		code, why := t.whyUncovered(root, slices.Concat(plans, ofMerges), len(roots) > 1)
		if why == "" {
			continue
		}
		covered, err := t.addsUp(root, merges)
		if err != nil {
			return err
		}
		if !covered {
			t.fail(code, why)
		}
	}
	return nil
}

// checkReleasedRoots checks an unfinished release like a finished one: it needs approved merges only if it passed no
// gate.
func (t *tracer) checkReleasedRoots(roots changelog.Roots, plans []approvedPlan, merges []record.Merge) error {
	for _, root := range roots {
		gated := slices.ContainsFunc(plans, func(p approvedPlan) bool { return slices.Contains(p.roots, root.Root) })
		if code, why := t.whyUncovered(root, plans, len(roots) > 1); gated && why != "" {
			t.fail(code, why)
		}
	}
	finished := slices.ContainsFunc(t.traced, func(r record.Apply) bool { return r.Commit == t.record.Commit && r.Via == record.ViaRelease })
	if finished || len(plans)+len(t.record.ApprovedBy) > 0 {
		return nil
	}
	return t.checkUngatedRelease(merges)
}

// whyUncovered says why a root has a change that no validly approved plan has, or returns "". beside is true if the run
// has other roots too.
func (t *tracer) whyUncovered(root changelog.Root, plans []approvedPlan, beside bool) (gapCode, message string) {
	var code gate.Code
	var why string
	left := slices.Clone(root.Resources)
	approved := false
	for _, p := range slices.Backward(plans) {
		switch {
		case !slices.Contains(p.roots, root.Root):
		case p.invalid.Code != "":
			code = p.invalid.Code
			why = p.op + ": " + p.invalid.Message
		case p.lacks[root.Root] != "":
			why = p.op + ": " + p.lacks[root.Root]
		default:
			approved = true
			left = p.without(root.Root, left)
		}
	}
	_, _, ofPull := project.PullOf(root.Op)
	// An interrupted run also lists dependent roots that it never started, and that would have needed a further
	// approval.
	mayBeHeld := beside && root.Outcome == record.OutcomeUnknown && len(t.approvals) > 0
	switch {
	case approved && len(left) == 0:
		return "", ""
	case why != "":
	case !ofPull && (len(left) == 0 || mayBeHeld): // it changed nothing, or may never have started
		return "", ""
	case len(left) > 0:
		why = "no approved plan has the change " + left[0].Action + " " + left[0].Address
	default:
		why = "no approved plan has it"
	}
	return cmp.Or(string(code), codeUncovered), fmt.Sprintf("%s is not covered in the run of %s: %s", root.Root, t.record.Timestamp, why)
}

// without returns those of a root's changes that the approved plan lacks. It returns nil if the root could not be
// planned at that time, because a later plan then decided its changes.
func (p approvedPlan) without(root string, changes []changelog.Resource) []changelog.Resource {
	if !cover.Shows(p.doc, root) {
		return nil
	}
	planned := map[string][]changeset.Action{}
	for _, e := range p.doc.EntriesOf(root) {
		if e.Importing || e.Action != changeset.NoOp && e.Action != changeset.Read {
			address := redact.Text(e.Address)
			planned[address] = append(planned[address], e.Action)
		}
	}
	return slices.DeleteFunc(changes, func(c changelog.Resource) bool {
		return c.Action == record.ActionMove || slices.ContainsFunc(planned[c.Address], func(approved changeset.Action) bool {
			return permits(approved, changeset.Action(c.Action))
		})
	})
}

// permits reports whether an approved action allows an applied one. A retry may finish half a replacement, or replace a
// tainted object.
func permits(approved, applied changeset.Action) bool {
	switch applied {
	case changeset.Delete:
		return approved == changeset.Delete || approved == changeset.Replace
	case changeset.Replace:
		return approved == changeset.Replace || approved == changeset.Create
	case changeset.Create:
		return approved == changeset.Create || approved == changeset.Replace
	case changeset.Forget:
		return approved == changeset.Forget
	}
	return approved != changeset.Delete && approved != changeset.Forget
}

// rootsIn returns those of roots that are in a plan made at a commit, and that had not applied that commit before.
func (t *tracer) rootsIn(doc *changeset.Document, commit string, roots changelog.Roots) (names []string) {
	members := applygates.MembersOf(doc)
	progress := t.progress()
	for _, root := range roots {
		if slices.Contains(members, root.Root) && (commit == t.record.Commit || !progress.HasApplied(root.Root, commit)) {
			names = append(names, root.Root)
		}
	}
	return names
}

func (t *tracer) plansOfMerges(roots changelog.Roots, merges []record.Merge) (plans []approvedPlan, _ error) {
	for _, m := range merges {
		if m.Approved == nil {
			continue
		}
		side, err := history.MergeSide(t.snap, t.prefix, t.policy, m)
		if err != nil {
			return nil, err
		}
		names := t.rootsIn(side.Doc, m.Commit, roots)
		if len(names) == 0 {
			continue
		}
		file, err := t.gateFile(m.Op)
		if err != nil {
			return nil, err
		}
		start := t.record.Timestamp
		t.record.Timestamp = t.timeOf(file, record.Gate{Op: m.Op, Gate: m.Gate, Digest: *m.Approved})
		merge, err := t.checkMerge(m)
		t.record.Timestamp = start
		if err != nil {
			return nil, err
		}
		plans = append(plans, approvedPlan{op: m.Op, roots: names, doc: side.Doc, invalid: t.problems[m.Op], lacks: merge.Lacks})
	}
	return plans, nil
}

func (t *tracer) plansAtGates(roots changelog.Roots, merges []record.Merge) (plans []approvedPlan, _ error) {
	ops, err := t.gateOps()
	if err != nil {
		return nil, err
	}
	for _, at := range ops {
		t.ops = append(t.ops, at.op)
		file, err := t.gateFile(at.op)
		if err != nil {
			return nil, err
		}
		included := slices.DeleteFunc(slices.Clone(merges), func(m record.Merge) bool { return t.index[m.Commit] < t.index[at.commit] })
		seen := map[record.Gate]bool{}
		for _, line := range slices.Backward(file.all) {
			g := record.Gate{Op: at.op, Gate: line.Gate, Digest: line.PlanDigest, Sources: line.Sources}
			if seen[g] || !t.mayHaveUsed(line) {
				continue
			}
			seen[g] = true
			p := approvedPlan{op: g.Op + " " + g.Gate, doc: guards.ApprovedDocument(t.snap, t.prefix, line)}
			p.roots = t.rootsIn(p.doc, at.commit, roots)
			for _, root := range roots {
				if p.doc == nil && (root.Op == g.Op || !project.OfChange(g.Op) && len(root.Approvers) > 0) {
					p.roots = append(p.roots, root.Root)
				}
			}
			if len(p.roots) == 0 || p.doc != nil && t.usedByRelease(g, line) {
				continue
			}
			given, err := t.decidePlan(&p, file, g, included)
			if err != nil {
				return nil, err
			}
			// A component's gate does not replace the approval of a commit. It is needed in addition.
			if given && (!project.OfChange(g.Op) || applygates.KindOf(g.Gate, t.policy.Env.Gate) != applygates.Component) {
				plans = append(plans, p)
			}
		}
	}
	return plans, nil
}

// opAt is an op, and the commit that its plans were made at.
type opAt struct{ op, commit string }

// gateOps returns the ops whose gates the run may have passed.
func (t *tracer) gateOps() (ops []opAt, _ error) {
	if t.record.Via != record.ViaRelease {
		commits := t.applied()
		if len(commits) == 0 { // a drift correction applies no new commit
			commits = []string{t.record.Commit}
		}
		for _, commit := range commits {
			ops = append(ops, opAt{project.OpGreen(commit, t.projectName), commit})
		}
		return ops, nil
	}
	files, err := t.snap.List(t.prefix + "_gates")
	for _, file := range files {
		if op := strings.TrimSuffix(file, ".jsonl"); !project.OfChange(op) {
			ops = append(ops, opAt{op, t.record.Commit})
		}
	}
	return ops, err
}

// mayHaveUsed reports whether the run may have used an approval. All releases share their gate files, so it may belong to
// another one.
func (t *tracer) mayHaveUsed(line gate.Record) bool {
	if cmp.Or(line.Environment, t.name) != t.name || project.DriftOf(line.Gate) != t.record.Correction {
		return false
	}
	return t.record.Via != record.ViaRelease || len(t.record.ApprovedBy) == 0 || slices.Contains(t.record.ApprovedBy, line.ResolvedBy)
}

// timeOf returns when the run decided a gate. The run's own timestamp is from before it planned, so an approver whom it
// names may have approved later.
func (t *tracer) timeOf(file gateFile, g record.Gate) string {
	start := t.record.Timestamp
	_, _, ofPull := project.PullOf(g.Op)
	if !ofPull && !slices.ContainsFunc(file.requests, func(r gate.Record) bool {
		return r.Gate == g.Gate && digest.Same(r.PlanDigest, g.Digest) && r.Timestamp <= start
	}) {
		return start
	}
	approvals := file.approvals[g.Digest.Hex()]
	at := start
	for _, who := range t.record.ApprovedBy {
		if i := slices.IndexFunc(approvals, func(r gate.Record) bool { return r.Gate == g.Gate && r.ResolvedBy == who }); i >= 0 {
			at = max(at, approvals[i].Timestamp)
		}
	}
	return at
}

// usedByRelease reports whether an approval of a release is older than the previous release, which therefore used it.
func (t *tracer) usedByRelease(g record.Gate, line gate.Record) bool {
	return !project.OfChange(g.Op) && slices.ContainsFunc(t.traced, func(r record.Apply) bool {
		return r.Commit == t.record.Base && r.Via == record.ViaRelease && line.Timestamp < r.Timestamp
	})
}

// decidePlan decides the gate of a plan, and lists its approvals if it was open. It reports whether an
// approval had been given by then.
func (t *tracer) decidePlan(p *approvedPlan, file gateFile, g record.Gate, merges []record.Merge) (given bool, _ error) {
	start := t.record.Timestamp
	defer func() { t.record.Timestamp = start }()
	t.record.Timestamp = t.timeOf(file, g)
	if !slices.ContainsFunc(file.approvals[g.Digest.Hex()], func(r gate.Record) bool { return r.Gate == g.Gate && r.Timestamp <= t.record.Timestamp }) {
		return false, nil
	}
	q := gate.Query{Op: g.Op, Gate: g.Gate, Env: t.name, Digest: g.Digest, OnlyEnv: t.policy.OnlyEnv, Rule: t.policy.Rule(g.Op, g.Gate)}
	v, err := t.decideAt(q, g, merges)
	if v.Open {
		t.count(q, v)
		p.lacks = v.Lacks
	} else {
		p.invalid = v.Reason
	}
	return true, err
}
