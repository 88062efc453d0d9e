package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// stateCheck compares the states of planned roots with those of other roots and earlier commits.
type stateCheck struct {
	*planner

	found map[string]engine.Planned // by root
	// unnamed has the roots whose plans are reused or from another worker. Those lack their objects.
	unnamed map[string]bool
	code    map[string]rootCode // see codeOf
	notices []string
}

// hasStateNotices is false for a later pass, and for a run by hand.
func (in PlanInput) hasStateNotices() bool { return in.tracksStates() && in.Only == nil }

// checkStates fails the members that would damage another root's state. It returns what reviewers must
// know about states that are destroyed, left behind or unexpectedly empty.
func (p *planner) checkStates(ctx context.Context, members []*member) ([]string, error) {
	if !p.in.tracksStates() {
		return nil, nil
	}
	c := &stateCheck{planner: p, found: map[string]engine.Planned{}, unnamed: map[string]bool{}, code: map[string]rootCode{}}
	if p.in.hasStateNotices() {
		c.notices = slices.Concat(p.in.scope.notices, p.stepNotices(ctx, members))
	} else {
		members = slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return !p.mayDamage(m) })
	}
	members = slices.DeleteFunc(slices.Clone(members), func(m *member) bool {
		return m.planned.Error != "" || m.Step().RootOf() == "" || p.in.busy[m.name].Busy()
	})
	for _, m := range members {
		if m.planned.Planned.Stored != nil {
			c.found[m.name] = m.planned.Planned
			c.unnamed[m.name] = m.elsewhere || m.planned.Planned.Reused
		}
	}
	recorded, err := c.recorded(ctx)
	if err != nil {
		return nil, err
	}
	earlier := map[string]*scanned{}
	var empty []string
	for _, m := range members {
		base := cmp.Or(p.in.Onto, p.in.Ahead[m.name], p.in.Base)
		if _, known := earlier[base]; !known {
			if earlier[base], err = c.earlier(ctx, base, members); err != nil {
				return nil, err
			}
		}
		said := len(c.notices)
		if problem := c.check(ctx, m, earlier[base], recorded.Roots[m.name]); problem != nil {
			m.planned.Planned = engine.Planned{}
			p.fail(ctx, m, problem)
		}
		if planned := m.planned.Planned; planned.Stored != nil && planned.Stored.Empty && !planned.NoChanges && len(c.notices) == said && p.in.scope.roots[m.name] != nil {
			empty = append(empty, m.name)
		}
	}
	if !p.in.hasStateNotices() {
		return nil, ctx.Err()
	}
	older, err := p.olderRootNotices(ctx, empty)
	return append(c.notices, older...), cmp.Or(err, ctx.Err())
}

// mayDamage selects the members that a later pass checks. They may have had no plan in the first one.
func (p *planner) mayDamage(m *member) bool {
	stored := m.planned.Planned.Stored
	return stored != nil && p.in.scope.removals[m.name] == nil && (stored.Resources == 0 || len(stored.Destroys) > 0)
}

// earlier returns the project at base, or nil if no member's state can have moved since. The changed
// files often show that, which spares a checkout when a resource is edited in the backend's file.
func (c *stateCheck) earlier(ctx context.Context, base string, members []*member) (*scanned, error) {
	now, clone := c.in.scope, c.in.Site.Clone
	files, err := clone.ChangedFiles(ctx, base, c.in.Checkout.Commit)
	if err != nil || !slices.ContainsFunc(files, now.placesState) {
		return nil, err
	}
	old := func(file string) ([]byte, error) {
		text, _, err := clone.ReadFile(ctx, base, file)
		return text, err
	}
	mayDeclare := func(file string) bool { return !tfscan.IsConfig(file) || now.declares(file) } // also through a link
	if slices.ContainsFunc(files, mayDeclare) || slices.ContainsFunc(members, func(m *member) bool {
		return now.roots[m.name] == nil || c.mayHaveMoved(m.name) || !now.roots[m.name].HadState(files, old)
	}) {
		return c.in.scanAt(ctx, base)
	}
	return nil, nil //nolint:nilnil // nothing to compare with
}

// check checks one root. before is nil if no change can have moved a state.
func (c *stateCheck) check(ctx context.Context, m *member, before *scanned, last record.State) (err error) {
	now, said := c.in.scope, len(c.notices)
	if r := now.removals[m.name]; r != nil {
		err = c.checkRemoval(ctx, m, r)
	} else if before != nil && (before.roots[m.name] == nil || before.stateOf(m.name) != now.stateOf(m.name) || c.mayHaveMoved(m.name)) {
		if err = c.checkShared(ctx, m.name); err == nil && before.roots[m.name] != nil {
			err = c.checkMove(ctx, m, before)
		}
	} else {
		err = c.checkTwins(ctx, m.name)
	}
	stored := m.planned.Planned.Stored
	if err != nil || stored == nil {
		return err
	}
	discarded := now.roots[m.name] != nil && now.roots[m.name].State.Backend() == "inmem" // it stores nothing
	left := !discarded && last.LeftFor(stored.Lineage, stored.Empty)
	if left && len(c.notices) == said {
		c.notices = append(c.notices, fmt.Sprintf("root %s does not have the state of its last apply, which had %s; check the backend settings and the credentials", m.name, resources(last.Resources)))
	}
	if now.removals[m.name] != nil {
		return nil
	}
	c.denyShared(ctx, m)
	if left && stored.Resources+len(stored.Imports) == 0 {
		return c.denyLostState(m)
	}
	return nil
}

// denyLostState also stops a plan without changes, which would otherwise pass without a gate.
func (c *stateCheck) denyLostState(m *member) error {
	c.deny(m, terraform.LostStateRule, lostState)
	if !m.planned.Planned.NoChanges || m.part.Member.PlanDigest == nil {
		return nil
	}
	return m.bindTo(terraform.LostStateRule, "")
}

// refuseLeftReaders fails the move of a state whose old place other roots still read. They would miss each later change.
func (s *scope) refuseLeftReaders(root string, old tfscan.Location) error {
	if !old.Resolved() || old == s.roots[root].State {
		return nil
	}
	readsOnlyOld := func(read *tfscan.RemoteState) bool {
		return slices.Contains(read.Locations, old) && !slices.Contains(read.Locations, s.roots[root].State)
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(s.roots)) {
		if s.roots[name].State == old { // it has taken the old state over
			return nil
		}
		if slices.ContainsFunc(s.roots[name].RemoteStates, readsOnlyOld) {
			readers = append(readers, name)
		}
	}
	if len(readers) == 0 {
		return nil
	}
	return failure.Refusef("the state of root %s changes location, but the old one is still read by %s; change those reads too", root, strings.Join(readers, ", "))
}

// lostState has no numbers, so that its waiver on a pull request also holds after the merge.
const lostState = "its resources are in another state than the one that it has now, so they would be left behind or created again; migrate the state, or restore its location"

// deny needs as many waivers as the environment needs approvals.
func (c *stateCheck) deny(m *member, rule, message string) {
	m.planned.Planned.Deny(rule, max(1, c.in.scope.env.MinApprovals), findingText(message))
}

// mayHaveMoved catches a change of a setting that a scan does not know or cannot evaluate.
func (c *stateCheck) mayHaveMoved(root string) bool {
	stored := c.found[root].Stored
	return stored != nil && stored.Empty && !c.in.scope.roots[root].State.Exact()
}

// checkShared refuses a root that gets the state of another, which need not be in the plan.
func (c *stateCheck) checkShared(ctx context.Context, root string) error {
	now, own := c.in.scope, c.found[root]
	for _, other := range slices.Sorted(maps.Keys(now.claims)) {
		if other == root || now.roots[other] == nil || now.components[now.claims[other]].Disabled || !now.roots[other].State.MayBe(now.roots[root].State) {
			continue
		}
		// Only init knows a location that comes from the environment. It is asked if there is a sign of a match.
		location := now.roots[root].State
		equal := location.Resolved() && location == now.roots[other].State
		if equal && location.Exact() && !location.InCheckout() || own.Stored != nil && own.State != "" && (equal || !own.Stored.Empty) && c.stateOf(ctx, other).State == own.State {
			return sharedState(other, root)
		}
	}
	return nil
}

// checkTwins refuses a root that has shared its state since before the change. It asks init, which also knows
// the settings that a scan leaves out, such as an endpoint.
func (c *stateCheck) checkTwins(ctx context.Context, root string) error {
	own := c.found[root].State
	for _, other := range c.in.scope.twinsOf(root) {
		theirs := c.stateOf(ctx, other).State
		if own != "" && own == theirs || (own == "" || theirs == "") && c.in.scope.roots[root].State.Exact() {
			return sharedState(other, root)
		}
	}
	return nil
}

// twinsOf returns the other enabled roots whose files give the same state location, sorted.
func (s *scope) twinsOf(root string) (twins []string) {
	own := s.roots[root]
	if own == nil || own.State.InCheckout() {
		return nil
	}
	for other, scan := range s.roots {
		if other == root || scan.State != own.State || s.claims[other] == "" || s.components[s.claims[other]].Disabled {
			continue
		}
		if own.State.Resolved() || s.stateOf(other) == s.stateOf(root) {
			twins = append(twins, other)
		}
	}
	slices.Sort(twins)
	return twins
}

// checkMove reads the state that a root had before the change.
func (c *stateCheck) checkMove(ctx context.Context, m *member, before *scanned) error {
	root := m.name
	if err := c.in.scope.refuseLeftReaders(root, before.roots[root].State); err != nil {
		return err
	}
	old, err := c.sessionAt(ctx, before)
	if err == nil {
		old, err = old.Open(ctx, stage.ForPlan)
	}
	if err != nil {
		return err
	}
	then, now := (&planner{Session: old, outputs: old.Outputs()}).inspect(ctx, root), c.stateOf(ctx, root)
	if c.unnamed[root] && then.State != now.State {
		now = c.inspect(ctx, root)
	}
	switch {
	case then.State != "" && then.State == now.State, before.roots[root].State.InCheckout():
	case then.Stored == nil:
		if before.stateOf(root) != c.in.scope.stateOf(root) {
			c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location, and the old state could not be read; any resources in it are left behind", root))
		}
	case then.Stored.Resources == 0:
	case now.Stored != nil && now.Stored.Resources == then.Stored.Resources && slices.Equal(slices.Sorted(maps.Keys(now.Stored.Objects)), slices.Sorted(maps.Keys(then.Stored.Objects))):
		c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location; the new state has the same %s as the old one", root, resources(then.Stored.Resources)))
	default:
		c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location from %s to %s, and the old state with %s is left behind",
			root, before.roots[root].ShownState(), c.in.scope.roots[root].ShownState(), resources(then.Stored.Resources)))
		if now.Stored != nil && now.Stored.Lacks(then.Stored) {
			return c.denyLostState(m)
		}
	}
	return nil
}

// recorded returns the states of the last applies. A fetch is worth its time only if a state is empty,
// and a second one only if the stage's ledger has a record of that root, which may be outdated.
func (c *stateCheck) recorded(ctx context.Context) (record.States, error) {
	if c.in.States != nil || len(c.found) == 0 {
		return *cmp.Or(c.in.States, &record.States{}), nil
	}
	var empty []string
	for root, plan := range c.found {
		if plan.Stored.Empty {
			empty = append(empty, root)
		}
	}
	states := func(snap *ledger.Snapshot, err error) (record.States, error) {
		if err != nil {
			return record.States{}, err
		}
		env, err := repository.ReadStates(snap, project.LedgerPrefix(c.in.Project.Member), c.in.Env.Name)
		return env.States, err
	}
	if len(empty) > 0 {
		if _, err := c.in.Site.Snapshot(ctx); err != nil {
			return record.States{}, err
		}
	}
	recorded, err := states(c.in.Site.Ledger.Offline(ctx))
	if slices.ContainsFunc(empty, func(root string) bool { _, found := recorded.Roots[root]; return found }) {
		return states(c.in.Site.Ledger.Snapshot(ctx))
	}
	return recorded, err
}

func (c *stateCheck) stateOf(ctx context.Context, root string) engine.Planned {
	if _, known := c.found[root]; !known {
		c.found[root] = c.inspect(ctx, root)
	}
	return c.found[root]
}

// inspect reads the state of a root of this environment. Stored is nil if that is not possible.
func (p *planner) inspect(ctx context.Context, root string) engine.Planned {
	found, _ := p.read(ctx, root, false)
	return found
}

func (p *planner) read(ctx context.Context, root string, listWorkspaces bool) (found engine.Planned, err error) {
	inspector, can := p.driver.(engine.Inspector)
	ref, err := p.Root(root)
	if err := cmp.Or(err, p.in.Open.Of(root)); err != nil || !can {
		return found, err
	}
	p.in.trees.remove(root) // a failed plan may have changed its files
	defer p.in.trees.remove(root)
	_, target, done, err := p.bind(ctx, ref, nil)
	defer done()
	if err != nil {
		return found, err
	}
	target.Upstream, target.ListWorkspaces = p.outputs.ofUnitsAbove(ctx, root), listWorkspaces
	err = runctl.Read(ctx, func(ctx context.Context) (err error) {
		found, err = inspector.Inspect(ctx, target)
		return err
	})
	return found, err
}

func resources(n int) string {
	if n == 1 {
		return "1 resource"
	}
	return fmt.Sprintf("%d resources", n)
}
