// Package statecheck finds the plans that would damage a Terraform state: two roots that share one, a state that is
// left behind, and the destroy of an object that another root manages.
package statecheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Root is a Terraform root with its new plan.
type Root struct {
	Name string
	// Plan reflects the calls of Planner.
	Plan *engine.Planned
	// Elsewhere says that another worker has made the plan.
	Elsewhere bool
}

// Planner reads states for the checks, and records their results in the plans of roots.
type Planner interface {
	// Inspect reads the state of any root of the environment. Stored is nil if that fails.
	Inspect(ctx context.Context, root string) engine.Planned
	// InspectAt is Inspect with the code of an earlier commit.
	InspectAt(ctx context.Context, old *scoping.Scope, root string) (engine.Planned, error)
	// Fail replaces a root's plan by an error.
	Fail(ctx context.Context, root string, err error)
	// Deny adds an objection to a root's plan, which reviewers can waive.
	Deny(root, check, message string)
	// RequireApproval makes a root's plan need an approval even if it has no changes.
	RequireApproval(root, check string) error
	// DestroyNothing replaces the destroy of a removed root by an empty plan.
	DestroyNothing(root string) error
	// CannotDestroy words the error of a removed root that must not be destroyed.
	CannotDestroy(ctx context.Context, root string, cause error) error
}

// Input is a set of plans to check.
type Input struct {
	Scope   *scoping.Scope
	Planner Planner
	// Roots are those that were planned without an error.
	Roots []*Root
	// Partial says that the other selected roots were planned and checked before. It turns notices off.
	Partial bool
	// Parallel is how many states to read at once; 0 is any number.
	Parallel int
}

// checker compares the states of planned roots with those of other roots and earlier commits.
type checker struct {
	scope    *scoping.Scope
	planner  Planner
	parallel int

	found map[string]engine.Planned // by root
	// withoutObjects has the roots whose plans are reused or from another worker. Such a plan lacks the IDs of objects.
	withoutObjects map[string]bool
	code           map[string]rootCode // see codeOf
	notices        []string
}

// Check fails the roots that would damage another root's state. It returns what reviewers must
// know about states that are destroyed, left behind or unexpectedly empty.
func Check(ctx context.Context, in Input) (notices []string, _ error) {
	c := &checker{
		scope: in.Scope, planner: in.Planner, parallel: in.Parallel,
		found: map[string]engine.Planned{}, withoutObjects: map[string]bool{}, code: map[string]rootCode{},
	}
	members := in.Roots
	if in.Partial {
		members = slices.DeleteFunc(slices.Clone(members), func(m *Root) bool { return !c.mayDamage(m) })
	}
	for _, m := range members {
		if m.Plan.Stored != nil {
			c.found[m.Name] = *m.Plan
			c.withoutObjects[m.Name] = m.Elsewhere || m.Plan.Reused
		}
	}
	recorded, err := c.recorded(ctx)
	if err != nil {
		return nil, err
	}
	earlier := map[string]*scanning.Scan{}
	var empty []string
	for _, m := range members {
		base := cmp.Or(c.scope.Onto, c.scope.History.Ahead[m.Name], c.scope.History.Base)
		if _, known := earlier[base]; !known {
			if earlier[base], err = c.earlier(ctx, base, members); err != nil {
				return nil, err
			}
		}
		said := len(c.notices)
		if problem := c.check(ctx, m, earlier[base], recorded.Roots[m.Name]); problem != nil {
			c.planner.Fail(ctx, m.Name, problem)
		}
		if planned := m.Plan; planned.Stored != nil && planned.Stored.Empty && !planned.NoChanges && len(c.notices) == said && c.scope.Roots[m.Name] != nil {
			empty = append(empty, m.Name)
		}
	}
	if in.Partial {
		return nil, ctx.Err()
	}
	older, err := olderRootNotices(ctx, c.scope, empty)
	return append(c.notices, older...), cmp.Or(err, ctx.Err())
}

// mayDamage selects the members that a later pass checks. They may have had no plan in the first one.
func (c *checker) mayDamage(m *Root) bool {
	stored := m.Plan.Stored
	return stored != nil && c.scope.Removals[m.Name] == nil && (stored.Resources == 0 || len(stored.Destroys) > 0)
}

// earlier returns the project at base, or nil if no member's state can have moved since. The changed
// files often show that, which spares a checkout when a resource is edited in the backend's file.
func (c *checker) earlier(ctx context.Context, base string, members []*Root) (*scanning.Scan, error) {
	now, clone := c.scope, c.scope.Site.Clone
	files, err := clone.ChangedFiles(ctx, base, c.scope.Checkout.Commit)
	if err != nil || !slices.ContainsFunc(files, now.PlacesState) {
		return nil, err
	}
	old := func(file string) ([]byte, error) {
		text, _, err := clone.ReadFile(ctx, base, file)
		return text, err
	}
	mayDeclare := func(file string) bool { return !tfscan.IsConfig(file) || now.IsDeclaration(file) } // also through a link
	if slices.ContainsFunc(files, mayDeclare) || slices.ContainsFunc(members, func(m *Root) bool {
		return now.Roots[m.Name] == nil || c.mayHaveMoved(m.Name) || !now.Roots[m.Name].HadState(files, old)
	}) {
		return c.scope.Scanner.At(ctx, base)
	}
	return nil, nil //nolint:nilnil // nothing to compare with
}

// check checks one root. before is nil if no change can have moved a state.
func (c *checker) check(ctx context.Context, m *Root, before *scanning.Scan, last record.State) (err error) {
	now, said := c.scope, len(c.notices)
	if r := now.Removals[m.Name]; r != nil {
		err = c.checkRemoval(ctx, m, r)
	} else if before != nil && (before.Roots[m.Name] == nil || before.StateOf(m.Name) != now.StateOf(m.Name) || c.mayHaveMoved(m.Name)) {
		if err = c.checkShared(ctx, m.Name); err == nil && before.Roots[m.Name] != nil {
			err = c.checkMove(ctx, m, before)
		}
	} else {
		err = c.checkTwins(ctx, m.Name)
	}
	stored := m.Plan.Stored
	if err != nil || stored == nil {
		return err
	}
	discarded := now.Roots[m.Name] != nil && now.Roots[m.Name].State.Backend() == "inmem" // it stores nothing
	left := !discarded && last.LeftFor(stored.Lineage, stored.Empty)
	if left && len(c.notices) == said {
		c.notices = append(c.notices, fmt.Sprintf("root %s does not have the state of its last apply, which had %s; check the backend settings and the credentials", m.Name, Resources(last.Resources)))
	}
	if now.Removals[m.Name] != nil {
		return nil
	}
	c.denyShared(ctx, m)
	if left && stored.Resources+len(stored.Imports) == 0 {
		return c.denyLostState(m)
	}
	return nil
}

// recorded returns the states of the last applies. A fetch is worth its time only if a state is empty,
// and a second one only if the stage's ledger has a record of that root, which may be outdated.
func (c *checker) recorded(ctx context.Context) (record.States, error) {
	if c.scope.History.States != nil || len(c.found) == 0 {
		return *cmp.Or(c.scope.History.States, &record.States{}), nil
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
		env, err := repository.ReadStates(snap, project.LedgerPrefix(c.scope.Project.Member), c.scope.Env.Name)
		return env.States, err
	}
	if len(empty) > 0 {
		if _, err := c.scope.Site.Snapshot(ctx); err != nil {
			return record.States{}, err
		}
	}
	recorded, err := states(c.scope.Site.Ledger.Offline(ctx))
	if slices.ContainsFunc(empty, func(root string) bool { _, found := recorded.Roots[root]; return found }) {
		return states(c.scope.Site.Ledger.Snapshot(ctx))
	}
	return recorded, err
}

func (c *checker) stateOf(ctx context.Context, root string) engine.Planned {
	if _, known := c.found[root]; !known {
		c.found[root] = c.planner.Inspect(ctx, root)
	}
	return c.found[root]
}

func Resources(n int) string {
	if n == 1 {
		return "1 resource"
	}
	return fmt.Sprintf("%d resources", n)
}
