package planning

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// rules are the policies and owner rules that apply to a session's plans.
type rules struct {
	all    []project.Rule
	checks []engine.Check
	// changes are the edits of policies and owner rules that a pull request asks to have approved.
	changes  []project.RuleChange
	key      string
	warnings []string
	// scanning is held while changed inputs are found, because steps are planned concurrently.
	scanning sync.Mutex
}

// readRules loads the policies and owner rules. It does nothing if the session's plans will be neither approved nor
// applied.
func (s *Session) readRules(ctx context.Context) (err error) {
	in := s.in
	r := s.in.rules
	if !in.needsApproval() {
		return nil
	}
	snap := in.scope.History.Fetched()
	if snap == nil {
		if snap, err = in.Client.Snapshot(ctx); err != nil {
			return in.unlessLedgerIsOptional(ctx, err)
		}
	}
	book, err := repository.ReadRules(ctx, in.Client, snap, in.Env, in.Project.ProjectName)
	if err != nil {
		return err
	}
	if book.ByRoot() {
		book.Remember(in.Checkout)
	}
	planned, err := book.Planned(ctx, in.Checkout.Commit)
	if err == nil {
		err = ReadInputs(ctx, s.Stage, in.Client, in.Env, in.Project.ProjectName, book.Rulebook, planned)
	}
	if err != nil {
		return err
	}
	r.all = book.For(planned)
	r.key = book.Key()
	r.warnings = declare.RuleWarnings(in.Checkout.Dir, in.Checkout.Workspace)
	if err := in.findRuleChanges(ctx, book.Rulebook, planned); err != nil {
		return err
	}
	for _, rule := range r.all {
		if !rule.IsPolicy() {
			continue
		}
		c := engine.Check{Rule: rule, Dir: filepath.Join(in.RunDir, "policy-"+s.NewID())}
		c.Err = repository.WriteRule(ctx, in.Client, rule, c.Dir)
		c.Replaced = slices.ContainsFunc(r.changes, func(change project.RuleChange) bool { return change.Old.Key() == rule.Key() })
		r.checks = append(r.checks, c)
	}
	return nil
}

// unlessLedgerIsOptional returns ledgerErr, unless this is a pull request whose base has no policies, owner rules or
// central rules. Such a plan does not need the ledger, and the apply checks any earlier versions that are still in
// force.
func (in PlanInput) unlessLedgerIsOptional(ctx context.Context, ledgerErr error) error {
	if d, err := in.Client.Declaration(ctx, in.Env.DeclaredAt); err == nil && !in.KeepTrees && len(d.RulesOf(in.Env.Name))+len(repository.Central(in.Client).In(in.Env.Name)) == 0 {
		return nil
	}
	return ledgerErr
}

// findRuleChanges finds the changes to policies and owner rules that need an approval. Only a pull request that edits
// them or the workspace file asks for it. Any other plan just warns about earlier changes that were never approved.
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
		files, err := in.Client.Clone.ChangedFiles(ctx, in.Onto, in.Checkout.Commit)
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

// policiesOf returns the policies of a root. None applies to the destroy of a pull request environment, which must always
// be possible.
func (in PlanInput) policiesOf(root string) []engine.Check {
	if in.destroysInstance() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(in.rules.checks), func(c engine.Check) bool { return !c.Selects(root) })
}

// isEnforced reports whether a policy can deny a plan. One that only warns must not keep a root out of a group.
func isEnforced(c engine.Check) bool { return !c.Check.WarnOnly }

// runPolicies runs the policies of a member that is not a root. The Terraform driver runs those of a root.
func (s *Session) runPolicies(ctx context.Context, m *member, planned *engine.Planned, sink engine.Sink) error {
	checks := slices.DeleteFunc(s.in.policiesOf(m.name), func(c engine.Check) bool { return !c.Check.ChangeSet })
	if len(checks) == 0 || m.Step().RootOf() != "" {
		return nil
	}
	run := s.Drivers.Runtime(stage.ForPlan).RunChecks
	if run == nil {
		return repository.Refusef("policy %s needs a sandbox to check %s, and this program configured none; use the chant command or server", checks[0].Name, m.name)
	}
	return run(ctx, engine.Target{Member: m.name, Checks: checks}, planned, sink)
}

// unchecked reports whether the environment has policies, and none of them has seen a member's changes.
func (s *Session) unchecked(m *member) bool {
	plan := m.planned.Planned
	planned := m.planned.Error == "" && !m.planned.IsHole() && !m.part.Member.ReadsUnknown()
	selected := slices.ContainsFunc(s.in.policiesOf(m.name), func(c engine.Check) bool { return c.Check.ChangeSet || m.Step().RootOf() != "" })
	return len(s.in.rules.checks) > 0 && planned && !plan.NoChanges && !selected
}

// redactFindings masks what looks like a secret. The driver has masked the known ones.
func redactFindings(p *engine.Planned) {
	for i := range p.Details.Findings {
		f := &p.Details.Findings[i]
		f.Message = findingText(f.Message)
		f.Output = findingText(f.Output)
	}
	for i := 0; p.Evidence != nil && i < len(p.Evidence.Objections); i++ {
		o := &p.Evidence.Objections[i]
		o.Message = findingText(o.Message)
	}
}

// maxFindingText bounds what is stored of a policy's output, in bytes.
const maxFindingText = 4000

// findingText masks secrets and then shortens the text. In the other order, a secret that is cut in half would not be
// recognised.
func findingText(text string) string {
	if text = redact.Text(text); len(text) > maxFindingText {
		return strings.ToValidUTF8(text[:maxFindingText], "") + "..."
	}
	return text
}

// HasOwners reports whether a plan of a root may need an owner.
func (s *Session) HasOwners(root string) bool {
	rules := s.in.rules.all
	scan := s.Scope.Roots[root]
	if slices.ContainsFunc(rules, func(r project.Rule) bool { return !r.IsPolicy() && r.Selects(root) }) {
		return true
	}
	return scan != nil && project.OwnsFiles(rules, root) && len(project.FileOwners(rules, root, scan.Inputs.Files())) > 0
}

// ForOwners returns the subset for one step, with its source hash, if applying it needs an owner's approval or a
// waiver. Otherwise it returns nil.
func (s *Session) ForOwners(ctx context.Context, ref stepref.Ref, set *PlanSet) (*PlanSet, error) {
	m := newMember(ref)
	m.planned = set.Members[m.name]
	side := set.Side()
	if len(s.in.rules.all) == 0 && len(side.Objections(m.name)) == 0 {
		return nil, nil
	}
	needs := gate.Plan{Side: side, Nothing: set.Nothing()}.Needs(s.in.rules.all)
	if !slices.ContainsFunc(needs, func(n gate.Need) bool { return n.Member == m.name && !n.Idle }) {
		return nil, nil
	}
	own, err := set.Only([]string{m.name})
	if err == nil && own.Sources[m.name] == "" {
		err = s.addSources(ctx, own, []*member{m})
	}
	return own, err
}
