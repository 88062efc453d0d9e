package planning

import (
	"cmp"
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/engine"
)

// describeCheckout gives a root the git metadata and the checkout's directory name, if its code reads them. Other roots
// keep their usual paths, because their states may contain those.
func (in PlanInput) describeCheckout(target *engine.Target) {
	root := in.scope.Roots[target.Member]
	remote := in.scope.Remote
	if root == nil {
		return
	}
	if root.UsesGit {
		target.Git = &engine.Git{Remote: remote, Branch: cmp.Or(in.Env.Branch, "main"), Commit: in.Checkout.Commit}
	}
	if root.UsesName && !in.oldCheckoutName {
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

// checkOldCheckoutName refuses an empty state if its location depends on the checkout's directory name, and the root has
// resources under the name that chant used to give that directory.
func (p *planner) checkOldCheckoutName(ctx context.Context, target engine.Target, planned engine.Planned) error {
	if target.CheckoutName == "" || planned.Stored == nil || !planned.Stored.Empty {
		return nil
	}
	session := *p.Session
	session.in.oldCheckoutName = true
	if old := (&planner{Session: &session, outputs: p.outputs}).inspect(ctx, target.Member).Stored; old != nil && old.Resources > 0 {
		return repository.Refusef("the state of root %s depends on the name of the checkout, which is now %q; an earlier release stored %s under the sandbox's name. Migrate that state, or write its location out in the configuration",
			target.Member, target.CheckoutName, statecheck.Resources(old.Resources))
	}
	return nil
}
