package unpushed

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// Guard stops a root from being planned or applied while it has an unpushed state.
type Guard struct {
	Store   Store
	TF      *sandbox.Runner
	Backend *backends.Backend
}

// checkSaved fails unless a saved state was pushed, or dismissed with chant unlock. belongs says that the root
// still has the state's location. If not, an equal state proves nothing, because unapproved code chose the new
// location.
func (g Guard) checkSaved(ctx context.Context, path string, belongs bool) error {
	id := idOf(path)
	known := id != "" && g.TF.Target.UnpushedStates != nil
	if known {
		void, err := g.TF.Target.UnpushedStates.Void(ctx, id)
		if err != nil {
			return fmt.Errorf("checking the lock for an unpushed state of root %s: %w", g.TF.Target.Root.Name, err)
		}
		if void {
			return g.Store.archive(path)
		}
	}
	pushed, hidden, err := g.isPushed(ctx, path)
	if err != nil {
		return err
	}
	if !pushed || !belongs {
		return g.notPushed(ctx, path, known, hidden)
	}
	if known {
		if err := g.TF.Target.UnpushedStates.Stored(ctx, id); err != nil {
			return fmt.Errorf("recording that the state of root %s was pushed: %w", g.TF.Target.Root.Name, err)
		}
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing an unpushed state of root %s: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// isPushed reports whether the backend has the saved state. hidden is set for a file without a resource list,
// such as one that OpenTofu encrypted. It cannot be compared.
func (g Guard) isPushed(ctx context.Context, path string) (pushed, hidden bool, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return false, false, fmt.Errorf("reading an unpushed state of root %s: %w", g.TF.Target.Root.Name, err)
	}
	now, err := g.Backend.Pull(ctx)
	if err != nil {
		return false, false, err
	}
	kept, unread := digest.Decode(text)
	hidden = kept.Get("resources").Kind() != digest.Array
	return unread == nil && !hidden && states.SameContent(now, kept), hidden, nil
}

// notPushed returns the error for an unpushed state. It also records the state for other machines again, in case
// a crash prevented that.
func (g Guard) notPushed(ctx context.Context, path string, known, hidden bool) error {
	done := "remove it once the current state has all its resources"
	if known {
		done = "once the current state has all its resources, " + howToDismiss(path)
	}
	advice := fmt.Sprintf("Push the file %s (%s state push), or %s.", path, g.TF.Planner, done)
	switch {
	case hidden && known:
		advice += " chant can't read the file (it may be encrypted), so unlock it even after you push it."
	case hidden:
		advice += " chant can't read the file (it may be encrypted), so remove it after you push it."
	}
	if known && g.TF.Target.UnpushedStates.Keep(ctx, engine.UnpushedState{ID: idOf(path), Member: g.TF.Target.Member, File: path}) != nil {
		advice += " " + notLocked
	}
	why := fmt.Sprintf("root %s is not planned: an apply left an unpushed state in %s on this machine, and a plan without it would create existing resources again", g.TF.Target.Root.Name, path)
	return engine.Tell(errors.New(report.WithAdvice(why, advice)))
}

// Check refuses an initialised root that has an unpushed state, because its plan would create existing resources
// again. It removes a saved state that has since been pushed.
func (g Guard) Check(ctx context.Context) error {
	if err := g.saveAbandoned(ctx); err != nil {
		return err
	}
	entries, err := os.ReadDir(g.Store.StatesDir())
	if g.Store.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("looking for unpushed states of root %s: %w", g.TF.Target.Root.Name, err)
	}
	place, err := g.Backend.Location()
	if err != nil {
		return err
	}
	own := g.Store.rootPrefix(g.TF.Target)
	here := g.Store.locationKey(place)
	for _, e := range entries {
		name := e.Name()
		belongs := len(name) > len(own) && strings.HasPrefix(name[len(own):], here)
		if !belongs && !strings.HasPrefix(name, own) {
			continue
		}
		if err := g.checkSaved(ctx, filepath.Join(g.Store.StatesDir(), name), belongs); err != nil {
			return err
		}
	}
	return nil
}
