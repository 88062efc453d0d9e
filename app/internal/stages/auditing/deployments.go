package auditing

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Deployment is a fan-out, a component run or an Op that started a step.
type Deployment struct {
	Env       string         `json:"env"`
	Project   string         `json:"member,omitempty"`
	Commit    string         `json:"commit"`
	Timestamp string         `json:"timestamp"`
	Command   string         `json:"command"`
	Roots     []DeployedRoot `json:"roots"`
	// Ungated are the roots that passed no gate.
	Ungated   []string        `json:"ungated,omitempty"`
	Approvals []Approval      `json:"approvals"`
	Waivers   []Approval      `json:"waivers,omitempty"`
	Changed   changelog.Roots `json:"changed"`
}

// DeployedRoot says how one step of a deployment ended.
type DeployedRoot struct {
	Root    string         `json:"root"`
	Outcome record.Outcome `json:"outcome"`
}

// RequireGates adds a gap for each deployment that changed a root without a gate.
func (r *Report) RequireGates() {
	for _, d := range r.Deployments {
		if len(d.Ungated) > 0 {
			message := d.Command + " deployed " + strings.Join(d.Ungated, ", ") + " without a gate"
			r.Gaps = append(r.Gaps, Gap{Env: d.Env, Project: d.Project, Commit: d.Commit, Code: codeUngated, Message: message})
		}
	}
}

// readDeployments returns the deployments that started a step, oldest first.
func (e *environment) readDeployments() (all []record.Deployment, _ error) {
	paths, err := e.listShards(record.DeploymentPath(e.prefix, e.name, "00", ""))
	for _, file := range paths {
		data, _, err := e.snap.Read(file)
		if err != nil {
			return nil, err
		}
		if d, err := record.ParseDeployment(data); err != nil {
			e.gap("", codeUnreadable, file+": "+err.Error())
		} else if len(d.Steps) > 0 {
			all = append(all, d)
		}
	}
	slices.SortStableFunc(all, func(x, y record.Deployment) int { return cmp.Compare(x.Timestamp, y.Timestamp) })
	return all, err
}

func (e *environment) checkDeployments(ctx context.Context) error {
	all, err := e.readDeployments()
	for _, d := range all {
		t := &tracer{environment: e, approvals: []Approval{}}
		if err := t.checkDeployedGates(ctx, d); err != nil {
			return err
		}
		row := Deployment{Env: e.name, Project: e.projectName, Commit: d.Commit, Timestamp: d.Timestamp, Command: d.Command, Approvals: t.approvals, Waivers: t.waivers}
		row.Changed = changelog.RootsOf(d.Changes().Roots)
		for _, s := range d.Steps {
			row.Roots = append(row.Roots, DeployedRoot{Root: s.Root, Outcome: s.Outcome})
			if len(s.Gates) == 0 {
				row.Ungated = lists.Union(row.Ungated, []string{s.Root})
			}
		}
		e.report.Deployments = append(e.report.Deployments, row)
	}
	return err
}

// checkDeployedGates verifies each gate as of the time when it was passed.
func (t *tracer) checkDeployedGates(ctx context.Context, d record.Deployment) (err error) {
	if len(d.Gates) == 0 {
		return nil
	}
	rules := t.current.Commit
	if trusted, _ := t.client.Clone.IsAncestor(ctx, d.Rules, rules); trusted { // a force push may have removed d.Rules
		rules = d.Rules
	}
	t.policy, err = t.policyOf(ctx, record.Apply{Commit: rules, Base: rules})
	if err != nil {
		return err
	}
	t.trustRedactions(t.policy.Identity)
	t.rules, _, err = repository.OwnerRules(ctx, t.client.Approvers(t.policy.Env, nil), t.snap, t.projectName)
	if err != nil {
		return err
	}
	for _, g := range d.Gates {
		t.record = record.Apply{Commit: d.Commit, Base: d.Commit, Timestamp: gate.Timestamp(g.At), ApprovedBy: g.ApprovedBy}
		if err := t.checkDeployedGate(g); err != nil {
			return err
		}
	}
	return nil
}

func (t *tracer) checkDeployedGate(g record.DeployedGate) error {
	rule := excluding(g.Authors)
	for _, m := range g.Merges {
		rule.Merges = append(rule.Merges, applygates.AsIncluded(record.Merge{Commit: m.Commit, Authors: m.Authors, Changed: m.Changed, Needs: m.Needs}))
	}
	q := gate.Query{Op: g.Op, Gate: g.Gate.Gate, Env: t.name, Digest: g.Digest, Rule: t.policy.Rule(g.Op, g.Gate.Gate)}
	v, err := t.decide(q, gate.Facts{Sources: g.Sources}, rule)
	t.count(q, v)
	if !v.Open {
		t.fail(string(v.Code), q.Op+" "+q.Gate+": "+v.Message)
	}
	return err
}

// releaseRule returns the review rule at a gate of a release: each unapproved merge of its roots needs approvers
// who did not write it.
func (t *tracer) releaseRule(g record.Gate, merges []record.Merge) *gate.ReviewRule {
	doc := guards.ApprovedDocument(t.snap, t.prefix, gate.Record{Op: g.Op, Gate: g.Gate, Environment: t.name, PlanDigest: g.Digest})
	rule := &gate.ReviewRule{}
	span := t.span(merges)
	for _, m := range lineage.Carried(span, applygates.MembersOf(doc)) {
		if !slices.ContainsFunc(applygates.MembersOf(doc), func(root string) bool { return span.Carries(m, root) && !span.Cancelled(m, root) }) && doc != nil {
			continue
		}
		m.Authors = applygates.AuthorsRule(m.Authors).Authors // only the forge can resolve an address
		rule.Merges = append(rule.Merges, applygates.Unapproved(m, m.Approved != nil)...)
	}
	return rule
}
