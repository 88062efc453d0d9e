package planning

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/engine"
)

// stepNotices tells reviewers which resources are destroyed or left behind by steps that have no Terraform state.
func (p *planner) stepNotices(ctx context.Context, members []*member) (notices []string) {
	for _, m := range members {
		destroys := m.planned.Error == "" && m.planned.RemovedAt != "" && !m.planned.Planned.NoChanges
		if r := p.Scope.RemovalOf(m.Ref); r != nil && r.Kind != "" && destroys {
			notices = append(notices, removals.Notices(r, p.in.Project, m.name)...)
		}
		notices = append(notices, m.notices...)
	}
	for _, left := range p.Left.Steps {
		named, err := p.describeLeft(ctx, left)
		if err != nil || len(named) == 0 { // ignore errors: the step's cluster may be gone
			named = []string{fmt.Sprintf("step %s %s, so what it deployed is left behind", left.Member(), left.Why)}
		}
		notices = append(notices, named...)
	}
	return notices
}

func (p *planner) describeLeft(ctx context.Context, left removals.LeftStep) (notices []string, err error) {
	lister := listerOf(p.Stage, left.Step())
	if lister == nil {
		return nil, nil
	}
	commit := left.Checkout.Commit
	left.Checkout, err = p.Scope.History.CheckoutAt(ctx, commit) // the scan's checkout is no longer on disk
	if err != nil || left.Checkout == nil {
		return nil, err
	}
	target, missing, err := p.targetOf(ctx, left.PlacedStep, engine.Target{RunDir: filepath.Join(p.in.RunDir, "left-"+p.NewID())})
	if err != nil || len(missing) > 0 {
		return nil, err
	}
	targets := []engine.Target{target}
	done, err := p.logins().login(ctx, target.Member, targets)
	defer done()
	if err != nil {
		return nil, err
	}
	target = targets[0]
	target.Claimed = p.claimedByOthers(lister, target, commit)
	err = runctl.Read(ctx, func(ctx context.Context) error {
		resources, err := lister.Declared(ctx, target)
		notices = kinds.DescribeLeftovers(ctx, target, left.Why, resources)
		return err
	})
	return notices, err
}
