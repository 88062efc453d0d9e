package planning

import (
	"cmp"
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
)

// describeCheckout gives a root what it asks about its clone. Other roots keep their paths, which
// their states may contain.
func (in PlanInput) describeCheckout(target *engine.Target) {
	root, remote := in.scope.Roots[target.Member], in.scope.Remote
	if root == nil {
		return
	}
	if root.UsesGit {
		target.Git = &engine.Git{Remote: remote, Branch: cmp.Or(in.Env.Branch, "main"), Commit: in.Checkout.Commit}
	}
	if root.UsesName && !in.unnamed {
		target.CheckoutName = cloneName(remote)
	}
}

// cloneName is the directory that git clone creates for an address, or "".
func cloneName(address string) string {
	address = strings.TrimRight(strings.TrimSuffix(strings.TrimRight(address, "/"), ".git"), "/")
	if name := address[strings.LastIndexAny(address, "/:")+1:]; name != "." && name != ".." {
		return name
	}
	return ""
}

// checkUnnamedState refuses an empty state if the root has another under the checkout's old name.
func (p *planner) checkUnnamedState(ctx context.Context, target engine.Target, planned engine.Planned) error {
	if target.CheckoutName == "" || planned.Stored == nil || !planned.Stored.Empty {
		return nil
	}
	session := *p.Session
	session.in.unnamed = true
	if old := (&planner{Session: &session, outputs: p.outputs}).inspect(ctx, target.Member).Stored; old != nil && old.Resources > 0 {
		return failure.Refusef("the state of root %s depends on the name of the checkout, which is now %q; an earlier release stored %s under the sandbox's name. Migrate that state, or write its location out in the configuration",
			target.Member, target.CheckoutName, statecheck.Resources(old.Resources))
	}
	return nil
}
