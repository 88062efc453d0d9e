package deploying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// trustedTip follows the branch that a deployment's rules come from. It is safe for concurrent use.
type trustedTip struct {
	mu     sync.Mutex
	branch string
	// declaration is the newest valid one that has been fetched, or nil for the deployment's own.
	declaration *project.Declaration
	stricter    applygates.Stricter
}

// FollowRules makes a deployment also obey the approval rules at the tip of a remote branch, as they change.
func FollowRules(d *Deployment, branch string) { d.tip.branch = branch }

// readTip fetches the branch that FollowRules named. A failed fetch is only a warning, because a deployment may run
// without a remote.
func (d *Deployment) readTip(ctx context.Context) error {
	tip := &d.tip
	client := d.in.Client
	if tip.branch == "" {
		return nil
	}
	tip.mu.Lock()
	defer tip.mu.Unlock()
	ref := client.BranchRef(tip.branch)
	if err := client.Clone.Fetch(ctx, "+refs/heads/"+tip.branch+":"+ref); err != nil {
		d.warnOnce([]string{"branch " + tip.branch + " could not be fetched, so a change to its rules does not stop this run"})
	}
	commit, err := client.Clone.Resolve(ctx, ref)
	if err != nil || commit == cmp.Or(tip.declaration, d.in.Binds).Commit {
		return err
	}
	declaration, err := client.Declaration(ctx, commit)
	if repository.ForUser(err) != nil { // an invalid one adds no rules
		return nil
	} else if err != nil {
		return err
	}
	own, ownErr := d.rulesAt(ctx, d.in.Binds.Commit)
	later, laterErr := d.rulesAt(ctx, commit)
	if err := errors.Join(ownErr, laterErr); err != nil {
		return err
	}
	tip.declaration = declaration
	tip.stricter = applygates.Compare(own, later)
	return nil
}

func (d *Deployment) rulesAt(ctx context.Context, commit string) (project.RuleSet, error) {
	snap, err := d.in.Client.Ledger.Offline(ctx)
	if err != nil {
		return project.RuleSet{}, err
	}
	rules, err := repository.ReadRules(ctx, d.in.Client, snap, project.Env{Name: d.in.Env, DeclaredAt: commit}, d.in.Project)
	if err != nil {
		return project.RuleSet{}, err
	}
	return rules.Rulebook[0], nil
}

// beside adds the approval rules at the branch's tip to the gates' policy, if those rules need no new plan.
func (t *trustedTip) beside(g guards.ManualGates) guards.ManualGates {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stricter.Any() && t.stricter.NeedsPlan(nil) == "" {
		g.Policy = guards.Beside(g.Policy, t.declaration)
		g.Binds = new(*g.Binds)
		g.Binds.Identity = g.Policy.Identity
	}
	return g
}

// needsPlan says why some roots must be planned again under the tip's rules, or returns "".
func (t *trustedTip) needsPlan(roots []string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	rule := t.stricter.NeedsPlan(roots)
	if rule == "" {
		return ""
	}
	return fmt.Sprintf("the rules at %s are stricter, and %q needs a new plan; run the same command again", project.Short(t.declaration.Commit), rule)
}

// meetsTip reports whether a step may start under the rules at the branch's tip. If they need a new plan, it stops the
// job at a closed gate. A rollback step may always start.
func (j *job) meetsTip(t *executor.Task) bool {
	why := j.tip.needsPlan(append(t.Component.Roots(), t.Member()))
	if why == "" || t.IsRollback() {
		return true
	}
	j.closed.CompareAndSwap(nil, &guards.GateAnswer{
		Op: t.Component.Name, Gate: project.RulesMember, Env: j.in.Env, Project: j.in.Project, Code: gate.CodeUnenforced, Reason: why, Shut: true,
	})
	return false
}
