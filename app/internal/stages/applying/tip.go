package applying

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// branchTip is the newest valid declaration on the branch, compared with that of the run.
type branchTip struct {
	commit      string
	declaration *project.Declaration
	stricter    applygates.Stricter
	// changedIn is the commit that made the rules stricter.
	changedIn string
}

// readTip updates ex.line and ex.tip from the last fetch.
func (ex *execution) readTip(ctx context.Context, snap *ledger.Snapshot) error {
	a := ex.apply
	client := ex.in.Client
	commit, err := client.Clone.Resolve(ctx, client.BranchRef(a.Branch))
	if err == nil && (len(ex.line) == 0 || ex.line[0].SHA != commit) { // a long history is slow to read for each step
		err = ex.readLine(ctx)
	}
	if err != nil || ex.tip.commit == commit {
		return err
	}
	own := cmp.Or(a.Policy.Env.DeclaredAt, a.Commit)
	tip := branchTip{commit: commit}
	for _, sha := range append(repository.SHAs(repository.Between(ex.line, ex.line[0].SHA, own)), own) {
		tip.declaration, err = client.Declaration(ctx, sha)
		if repository.ForUser(err) == nil {
			break
		}
	}
	if err != nil {
		return err
	}
	tip.stricter, tip.changedIn, err = ex.asker().stricterSince(ctx, snap, own, repository.Between(ex.line, tip.declaration.Commit, own))
	if err == nil {
		ex.tip = tip
	}
	return err
}

// stricterSince compares the approval rules at a commit with those after some newer commits, which are newest first.
// changedIn is the commit that made them stricter, or "".
func (k asker) stricterSince(ctx context.Context, snap *ledger.Snapshot, commit string, newer []git.Commit) (s applygates.Stricter, changedIn string, err error) {
	if len(newer) == 0 {
		return s, "", nil
	}
	rulesAt := func(commit string) project.RuleSet {
		rules, readErr := repository.ReadRules(ctx, k.client, snap, project.Env{Name: k.apply.Policy.Env.Name, DeclaredAt: commit}, k.apply.Project)
		err = cmp.Or(err, readErr)
		return rules.Rulebook[0]
	}
	own := rulesAt(commit)
	s = applygates.Compare(own, rulesAt(newer[0].SHA))
	if !s.Any() {
		return s, "", err
	}
	i := sort.Search(len(newer)-1, func(i int) bool { return !applygates.Compare(own, rulesAt(newer[i+1].SHA)).Any() })
	return s, newer[i].SHA, err
}

// checkRules checks the unfinished roots against the approval rules at the branch's tip. If they fail, the apply
// stops, and the next one asks for what the new rules need.
func (ex *execution) checkRules(ctx context.Context, snap *ledger.Snapshot) (rootstate.Check, error) {
	a := ex.apply
	members := ex.unfinished()
	if why, err := ex.checkCentral(ctx, snap); err != nil || why != "" && len(members) > 0 {
		return rootstate.Checked(why), err
	}
	if !ex.tip.stricter.Any() || len(members) == 0 {
		return rootstate.Checked(""), nil
	}
	changed := "the rules changed in " + project.Short(ex.tip.changedIn)
	for _, name := range ex.unfinished() { // add the roots, because their owners also own the commands
		members = lists.Union(members, a.components[a.Set.Members[name].Component].Roots())
	}
	if rule := ex.tip.stricter.NeedsPlan(members); rule != "" {
		return rootstate.Checked(fmt.Sprintf("%s, and %q needs a new plan; the next apply makes it", changed, rule)), nil
	}
	k := asker{ex.Stage, ex.in.Client, withRulesOf(a, ex.tip.declaration)}
	invalid, err := ex.checkPassBy(ctx, k, snap)
	if err == nil && invalid == "" {
		invalid, err = ex.checkComponentGatesBy(ctx, k, snap)
	}
	if invalid == "" {
		return rootstate.Checked(""), err
	}
	return rootstate.Checked(changed + ", so " + invalid + "; the next apply asks for a new approval"), err
}

// checkComponentGatesBy returns why the open gate of an unfinished component would now be closed, or "".
func (ex *execution) checkComponentGatesBy(ctx context.Context, k asker, snap *ledger.Snapshot) (string, error) {
	for _, g := range ex.apply.reached() {
		if g.Kind != applygates.Component || g.State != applygates.Open || ex.apply.deployed(g.Component) {
			continue
		}
		g.Digest = g.Approval.Digest
		g.Plan = cmp.Or(g.Plan, ex.pass.Set)
		if v, err := k.verdict(ctx, snap, g); err != nil || !v.Open {
			return fmt.Sprintf("the approval at %s %s is no longer valid", g.Op, g.Name), err
		}
	}
	return "", nil
}

// withRulesOf returns a read-only copy of the apply that also has to meet the approval rules of a declaration.
func withRulesOf(a *Apply, d *project.Declaration) *Apply {
	both := *a
	both.Policy = guards.Beside(a.Policy, d)
	if a.Release != nil {
		both.Release = new(*a.Release)
		both.Release.gates.Policy = both.Policy
		both.Release.gates.Binds = &project.Declaration{Identity: both.Policy.Identity}
	}
	return &both
}

// readNewer looks for newer commits that revert a merge, or that make its approval rules stricter.
func (rn *runner) readNewer(ctx context.Context) error {
	a := rn.apply
	line := rn.target.line
	for _, p := range slices.Backward(rn.approved) {
		if !p.Revoked && len(p.Lacks) == 0 || a.revoked[p.Commit].By != "" {
			continue
		}
		_, changedIn, err := rn.asker().stricterSince(ctx, rn.snap, p.Commit, repository.Between(line, line[0].SHA, p.Commit))
		if err != nil {
			return err
		}
		if changedIn != "" {
			a.warn(fmt.Sprintf("the rules changed in %s, and the approval of %s has to meet them too", project.Short(changedIn), p.Name()))
		}
	}
	return findReverted(ctx, a, rn.session, line)
}
