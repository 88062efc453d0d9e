// Package statecheck finds the plans that would damage a Terraform state: two roots that share one, a state that is
// left behind, and the destroy of an object that another root manages.
package statecheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Root is a Terraform root with its new plan.
type Root struct {
	Name string
	// Plan points to the plan that the methods of Planner change.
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
	roots := in.Roots
	if in.Partial {
		roots = slices.DeleteFunc(slices.Clone(roots), func(checked *Root) bool { return !c.mayDamage(checked) })
	}
	for _, checked := range roots {
		if checked.Plan.Stored != nil {
			c.found[checked.Name] = *checked.Plan
			c.withoutObjects[checked.Name] = checked.Elsewhere || checked.Plan.Reused
		}
	}
	recorded, err := c.recorded(ctx)
	if err != nil {
		return nil, err
	}
	earlier := map[string]*scanning.Scan{}
	var empty []string
	for _, checked := range roots {
		base := cmp.Or(c.scope.Onto, c.scope.History.Ahead[checked.Name], c.scope.History.Base)
		if _, known := earlier[base]; !known {
			if earlier[base], err = c.earlier(ctx, base, roots); err != nil {
				return nil, err
			}
		}
		noticesBefore := len(c.notices)
		if problem := c.check(ctx, checked, earlier[base], recorded.Roots[checked.Name]); problem != nil {
			c.planner.Fail(ctx, checked.Name, problem)
		}
		fillsEmptyState := checked.Plan.Stored != nil && checked.Plan.Stored.Empty && !checked.Plan.NoChanges
		if fillsEmptyState && len(c.notices) == noticesBefore && c.scope.Roots[checked.Name] != nil {
			empty = append(empty, checked.Name)
		}
	}
	if in.Partial {
		return nil, ctx.Err()
	}
	older, err := olderRootNotices(ctx, c.scope, empty)
	return append(c.notices, older...), cmp.Or(err, ctx.Err())
}

// mayDamage reports whether a root's state is empty or its plan destroys something. A partial check covers only such
// roots, which may have had no plan when the others were checked.
func (c *checker) mayDamage(checked *Root) bool {
	stored := checked.Plan.Stored
	if stored == nil || c.scope.Removals[checked.Name] != nil {
		return false
	}
	return stored.Resources == 0 || len(stored.Destroys) > 0
}

// earlier returns the project at base, or nil if the changed files show that no root's state can have moved since. It
// compares the backend blocks first, which saves a checkout if an edit changed only resources in their file.
func (c *checker) earlier(ctx context.Context, base string, roots []*Root) (*scanning.Scan, error) {
	now := c.scope
	clone := c.scope.Client.Clone
	files, err := clone.ChangedFiles(ctx, base, c.scope.Checkout.Commit)
	if err != nil || !slices.ContainsFunc(files, now.AffectsStateLocation) {
		return nil, err
	}
	old := func(file string) ([]byte, error) {
		text, _, err := clone.ReadFile(ctx, base, file)
		return text, err
	}
	mayDeclare := func(file string) bool { return !tfscan.IsConfig(file) || now.IsDeclaration(file) } // a declaration may link to any such file
	if slices.ContainsFunc(files, mayDeclare) || slices.ContainsFunc(roots, func(checked *Root) bool {
		return now.Roots[checked.Name] == nil || c.mayHaveMoved(checked.Name) || !now.Roots[checked.Name].HadState(files, old)
	}) {
		return c.scope.Scanner.At(ctx, base)
	}
	return nil, nil //nolint:nilnil // nothing to compare with
}

// check checks one root. before is nil if no change can have moved a state.
func (c *checker) check(ctx context.Context, checked *Root, before *scanning.Scan, last record.State) (err error) {
	now := c.scope
	noticesBefore := len(c.notices)
	if r := now.Removals[checked.Name]; r != nil {
		err = c.checkRemoval(ctx, checked, r)
	} else if before != nil && c.mayHaveNewState(checked.Name, before) {
		if err = c.checkShared(ctx, checked.Name); err == nil && before.Roots[checked.Name] != nil {
			err = c.checkMove(ctx, checked, before)
		}
	} else {
		err = c.checkAlreadyShared(ctx, checked.Name)
	}
	stored := checked.Plan.Stored
	if err != nil || stored == nil {
		return err
	}
	discarded := now.Roots[checked.Name] != nil && now.Roots[checked.Name].State.Backend() == "inmem" // this backend forgets the state after each run
	left := !discarded && last.LeftFor(stored.Lineage, stored.Empty)
	if left && len(c.notices) == noticesBefore {
		c.notices = append(c.notices, fmt.Sprintf("root %s does not have the state of its last apply, which had %s; check the backend settings and the credentials", checked.Name, Resources(last.Resources)))
	}
	if now.Removals[checked.Name] != nil {
		return nil
	}
	c.denyShared(ctx, checked)
	if left && stored.Resources+len(stored.Imports) == 0 {
		return c.denyLostState(checked)
	}
	return nil
}

// recorded returns what the ledger says about the states of the last applies. Fetching is slow, so it reads the ledger
// only if a root's state is empty. It fetches again if the local copy has a record of such a root, because that may be
// outdated.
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
		env, err := repository.ReadStates(snap, project.LedgerPrefix(c.scope.Project.ProjectName), c.scope.Env.Name)
		return env.States, err
	}
	if len(empty) > 0 {
		if _, err := c.scope.Client.Snapshot(ctx); err != nil {
			return record.States{}, err
		}
	}
	recorded, err := states(c.scope.Client.Ledger.Offline(ctx))
	if slices.ContainsFunc(empty, func(root string) bool { _, found := recorded.Roots[root]; return found }) {
		return states(c.scope.Client.Ledger.Snapshot(ctx))
	}
	return recorded, err
}

func (c *checker) stateOf(ctx context.Context, root string) engine.Planned {
	if _, known := c.found[root]; !known {
		c.found[root] = c.planner.Inspect(ctx, root)
	}
	return c.found[root]
}

// Resources returns a count of resources in words.
func Resources(n int) string {
	if n == 1 {
		return "1 resource"
	}
	return fmt.Sprintf("%d resources", n)
}
