package planning

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// rules are the policies and owners of a session's plans.
type rules struct {
	all    []project.Rule
	checks []engine.Check
	// changes are those that a pull request asks to approve.
	changes  []project.RuleChange
	key      string
	warnings []string
	// scanning is held while changed inputs are found, because steps are planned concurrently.
	scanning sync.Mutex
}

// readRules does nothing for a session whose plans are neither approved nor applied.
func (s *Session) readRules(ctx context.Context) (err error) {
	in, r := s.in, s.in.rules
	if in.Env.DeclaredAt == "" || !in.KeepTrees && in.Onto == "" {
		return nil
	}
	snap := in.scope.History.Fetched()
	if snap == nil {
		if snap, err = in.Site.Snapshot(ctx); err != nil {
			return in.unlessWithoutRules(ctx, err)
		}
	}
	book, err := repository.ReadRules(ctx, in.Site, snap, in.Env, in.Project.Member)
	if err != nil {
		return err
	}
	if book.ByRoot() {
		book.Remember(in.Checkout)
	}
	planned, err := book.Planned(ctx, in.Checkout.Commit)
	if err == nil {
		err = ReadInputs(ctx, s.Stage, in.Site, in.Env, in.Project.Member, book.Rulebook, planned)
	}
	if err != nil {
		return err
	}
	r.all, r.key, r.warnings = book.For(planned), book.Key(), declare.RuleWarnings(in.Checkout.Dir, in.Checkout.Workspace)
	if err := in.findRuleChanges(ctx, book.Rulebook, planned); err != nil {
		return err
	}
	for _, rule := range r.all {
		if !rule.IsPolicy() {
			continue
		}
		c := engine.Check{Rule: rule, Dir: filepath.Join(in.RunDir, "policy-"+s.NewID())}
		c.Err = repository.WriteRule(ctx, in.Site, rule, c.Dir)
		c.Replaced = slices.ContainsFunc(r.changes, func(change project.RuleChange) bool { return change.Old.Key() == rule.Key() })
		r.checks = append(r.checks, c)
	}
	return nil
}

// unlessWithoutRules lets a pull request be planned without the ledger if its base declares no rules.
// The apply checks any earlier ones that still hold.
func (in PlanInput) unlessWithoutRules(ctx context.Context, ledgerErr error) error {
	if d, err := in.Site.Declaration(ctx, in.Env.DeclaredAt); err == nil && !in.KeepTrees && len(d.RulesOf(in.Env.Name))+len(repository.Central(in.Site).In(in.Env.Name)) == 0 {
		return nil
	}
	return ledgerErr
}

// findRuleChanges leaves earlier unapproved changes to a pull request that edits the rules or the declaration.
func (in PlanInput) findRuleChanges(ctx context.Context, book project.Rulebook, planned project.RuleSet) error {
	r := in.rules
	changes, _ := book.Changes(planned)
	if len(changes) == 0 {
		return nil
	}
	if why := (gate.Approvers{Env: in.Env}).Deadlock(); why != "" {
		r.warnings = append(r.warnings, why)
	}
	file := in.Checkout.Workspace.Declaration.File
	if in.Onto != "" {
		files, err := in.Site.Clone.ChangedFiles(ctx, in.Onto, in.Checkout.Commit)
		if err != nil || slices.Contains(files, file) || len(book[0].Changes(planned)) > 0 {
			r.changes = changes
			return err
		}
	}
	changes, _ = book[1:].Changes(planned)
	for _, c := range changes {
		r.warnings = append(r.warnings, fmt.Sprintf("rule %s was changed without the approval of its owners, so its earlier version holds too; to end that, revert the change, or have it approved or waived in a pull request with any edit to %s", c.Old.Name, file))
	}
	return nil
}

// checksOf returns the policies of a root. A pull request's environment can always be removed.
func (in PlanInput) checksOf(root string) []engine.Check {
	if in.instance != nil && in.instance.Destroy {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(in.rules.checks), func(c engine.Check) bool { return !c.Selects(root) })
}

// isEnforced is false for a policy on trial, which must not change how roots are planned.
func isEnforced(c engine.Check) bool { return !c.Check.WarnOnly }

// checkPart runs the policies of a member that is not a root. Terraform's driver runs those of a root.
func (s *Session) checkPart(ctx context.Context, m *member, planned *engine.Planned, sink engine.Sink) error {
	checks := slices.DeleteFunc(s.in.checksOf(m.name), func(c engine.Check) bool { return !c.Check.ChangeSet })
	if len(checks) == 0 || m.Step().RootOf() != "" {
		return nil
	}
	run := s.Drivers.Runtime(stage.ForPlan).RunChecks
	if run == nil {
		return failure.Refusef("policy %s needs a sandbox to check %s, and this program configured none; use the chant command or server", checks[0].Name, m.name)
	}
	return run(ctx, engine.Target{Member: m.name, Checks: checks}, planned, sink)
}

// unchecked reports whether the environment has policies, and none of them has seen a member's changes.
func (s *Session) unchecked(m *member) bool {
	plan := m.planned.Planned
	planned := m.planned.Error == "" && !m.planned.IsHole() && !m.part.Member.ReadsUnknown()
	selected := slices.ContainsFunc(s.in.checksOf(m.name), func(c engine.Check) bool { return c.Check.ChangeSet || m.Step().RootOf() != "" })
	return len(s.in.rules.checks) > 0 && planned && !plan.NoChanges && !selected
}

// redactFindings masks what looks like a secret. The driver has masked the known ones.
func redactFindings(p *engine.Planned) {
	for i := range p.Details.Findings {
		f := &p.Details.Findings[i]
		f.Message, f.Output = findingText(f.Message), findingText(f.Output)
	}
	for i := 0; p.Evidence != nil && i < len(p.Evidence.Objections); i++ {
		o := &p.Evidence.Objections[i]
		o.Message = findingText(o.Message)
	}
}

// maxFindingText bounds what is stored of a policy's output, in bytes.
const maxFindingText = 4000

// findingText masks before it cuts, because half a secret is not recognised.
func findingText(text string) string {
	if text = redact.Text(text); len(text) > maxFindingText {
		return strings.ToValidUTF8(text[:maxFindingText], "") + "..."
	}
	return text
}

// HasOwners reports whether a plan of a root may need an owner.
func (s *Session) HasOwners(root string) bool {
	rules, scan := s.in.rules.all, s.Scope.Roots[root]
	return slices.ContainsFunc(rules, func(r project.Rule) bool { return !r.IsPolicy() && r.Selects(root) }) ||
		scan != nil && project.OwnsFiles(rules, root) && len(project.FileOwners(rules, root, scan.Inputs.Files())) > 0
}

// ForOwners returns a step's part of a set, with its sources, if applying it needs an owner or a waiver. Otherwise it is nil.
func (s *Session) ForOwners(ctx context.Context, ref stepref.Ref, set *PlanSet) (*PlanSet, error) {
	m := newMember(ref)
	m.planned = set.Members[m.name]
	if len(s.in.rules.all)+len(set.Side().Objections(m.name)) == 0 || !slices.ContainsFunc(gate.Plan{Side: set.Side(), Nothing: set.Nothing()}.Needs(s.in.rules.all), func(n gate.Need) bool {
		return n.Member == m.name && !n.Idle
	}) {
		return nil, nil
	}
	own, err := set.Only([]string{m.name})
	if err == nil && own.Sources[m.name] == "" {
		err = s.addSources(ctx, own, []*member{m})
	}
	return own, err
}
