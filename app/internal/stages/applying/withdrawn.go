package applying

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/rootstate"
)

// findReverted finds the roots whose change a newer commit reverts. A user chooses the commit of a release, so there
// only reverts since its start count.
func findReverted(ctx context.Context, a *Apply, session *planning.Session, line []git.Commit) (err error) {
	if a.Correction != nil || a.revertedAt == line[0].SHA {
		return nil
	}
	later := history.Later{Clone: session.Input().Client.Clone, Project: planning.Declared{Session: session}, Range: a.span().Range, Line: line, Since: a.Commit}
	later.Env = a.Policy.Env.Name
	if a.Release != nil {
		later.Since = a.Policy.Env.DeclaredAt
	}
	a.reverted, err = later.Reverted(ctx, slices.Sorted(maps.Keys(a.Set.Members)))
	if err == nil {
		a.revertedAt = line[0].SHA
	}
	return err
}

// checkWanted checks that nobody has cancelled or reverted the change that some steps would apply.
func (ex *execution) checkWanted(ctx context.Context, env rootstate.Env, tasks []*executor.Task) (rootstate.Check, error) {
	a := ex.apply
	if err := findReverted(ctx, a, ex.reader, ex.line); err != nil {
		return rootstate.Check{}, err
	}
	env.Retry(rootstate.Scope{All: a.Retry, AskedAt: a.StartedAt})
	return rootstate.Checked(a.strategy().withdrawn(ex, env.Holds, tasks)), nil
}

// firstStop returns the first stopped root by name, and a sentence that says why. Both are "" if there is none.
func firstStop(stops rootstate.Stops) (root, why string) {
	if len(stops) == 0 {
		return "", ""
	}
	root = slices.Min(slices.Collect(maps.Keys(stops)))
	return root, root + " " + stops[root].String()
}
