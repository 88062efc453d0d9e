package terraform

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// keptDir holds the states that an apply left and no backend took.
func (s stateStore) keptDir() string { return filepath.Join(s.dir, "kept") }

// keptPrefix begins the names of a member's files in it. Two projects of a workspace may
// have members of one name.
func (s stateStore) keptPrefix(t engine.Target) string {
	project, _ := filepath.Rel(t.Worktree, t.ProjectDir) // an opened target has it
	return memberKey(s.scope, filepath.Join(project, t.Member))[:16] + "-"
}

// keptOf follows in their names, for the place that the state belongs in: a root that is
// renamed has its state where it was. Where that is, credentials say too, and they are
// those of an environment.
func (s stateStore) keptOf(place string) string {
	key := sha256.Sum256([]byte(s.scope + "\x00" + place))
	return hex.EncodeToString(key[:8]) + "-"
}

// keptEnd ends the name of a state that was kept of a root by itself: its id, by which
// every machine knows of it. Of a group's member its group is known.
var keptEnd = regexp.MustCompile(`\.([0-9a-f]{12})\.tfstate$`)

// newKeptID is drawn once for each apply: two of them may leave the same state.
func newKeptID() string {
	var id [6]byte
	_, _ = rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// keptID is the id in a name, "" for none.
func keptID(name string) string {
	if m := keptEnd.FindStringSubmatch(name); m != nil {
		return m[1]
	}
	return ""
}

// keepState saves a state that its backend did not take, for a person to look at. Nothing
// of the member, nor of what has its place, is planned as long as it is there. Its id is ""
// in a group.
func (s stateStore) keepState(t engine.Target, place, id string, state digest.Value) (path string, err error) {
	what := fmt.Sprintf("%s-%s-%s", t.Member, textAt(state, "lineage"), state.Get("serial"))
	if id != "" {
		what += "." + id
	}
	path = filepath.Join(s.keptDir(), s.keptPrefix(t)+s.keptOf(place)+url.PathEscape(what+".tfstate"))
	if err = os.MkdirAll(s.keptDir(), 0o700); err == nil {
		err = writeDurably(path, []byte(state.String()))
	}
	if err != nil {
		return "", fmt.Errorf("saving the state of %s: %w", t.Member, err)
	}
	return path, nil
}

// Keeps implements engine.Applier.
func (d *Driver) Keeps(id string) (bool, error) { return d.opener.store().has(id) }

// stateStore is the directory in which this machine saves the states that a backend rejected.
type stateStore struct {
	dir     string // Config.StateDir; if it is empty, nothing is saved
	scope   string
	planner string // the program that advice names
}

// stateGuard stops a root from being planned or applied while it has an unpushed state.
type stateGuard struct {
	store   stateStore
	tf      *runner
	backend *stateBackend
}

// has reports whether the state with an ID is saved here.
func (s stateStore) has(id string) (bool, error) {
	entries, err := os.ReadDir(s.keptDir())
	if s.dir == "" || errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("looking for unpushed states: %w", err)
	}
	for _, e := range entries {
		if keptID(e.Name()) == id {
			return true, nil
		}
	}
	return false, nil
}

// isKept says where a state is that its backend did not take, and what to do.
func (s stateStore) isKept(member, path string) string {
	where := "there "
	if keptID(path) != "" {
		where = ""
	}
	return fmt.Sprintf("The unpushed state is saved in %s on the machine that applied, and %s cannot be planned %suntil you compare it with the current state and push it (%s state push), or %s.", path, member, where, s.planner, isDealt(path))
}

// isDealt is how people say that a kept state is dealt with: one that others know of is
// not by its file alone.
func isDealt(path string) string {
	if id := keptID(path); id != "" {
		return unlockWith(id)
	}
	return "remove the file"
}

func unlockWith(id string) string {
	return fmt.Sprintf("have an administrator comment `chant unlock %s` (or run that in a checkout that can push to the ledger)", id)
}

// keep saves a member's part that can't be pushed, and says so.
func (grp *group) keep(m *member, part digest.Value, why error) (string, error) {
	store := grp.g.opener.store()
	place, err := m.w.backend.place()
	if err != nil {
		return "", err
	}
	path, err := store.keepState(m.Target, place, "", part)
	if err != nil {
		return "", err
	}
	text := why.Error()
	if _, ok := errors.AsType[*engine.Told](why); !ok {
		text = "its backend could not be reached"
	}
	return report.WithAdvice(m.Target.Member+" was applied, but its state can't be stored: "+text, store.isKept(m.Target.Member, path)), nil
}

// unpushed refuses an initialised root of which a state is kept that is not the present
// one: planned from that, what exists would be made again. A state that was pushed
// meanwhile is kept no longer.
func (g stateGuard) unpushed(ctx context.Context) error {
	if err := g.keepLeft(ctx); err != nil {
		return err
	}
	entries, err := os.ReadDir(g.store.keptDir())
	if g.store.dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("looking for unpushed states of root %s: %w", g.tf.target.Root.Name, err)
	}
	place, err := g.backend.place()
	if err != nil {
		return err
	}
	own, here := g.store.keptPrefix(g.tf.target), g.store.keptOf(place)
	for _, e := range entries {
		name := e.Name()
		belongs := len(name) > len(own) && strings.HasPrefix(name[len(own):], here)
		if !belongs && !strings.HasPrefix(name, own) {
			continue
		}
		if err := g.isDealtWith(ctx, filepath.Join(g.store.keptDir(), name), belongs); err != nil {
			return err
		}
	}
	return nil
}

// isDealtWith refuses a root as long as a kept state is neither where it belongs nor void.
// One that belongs elsewhere is not looked for here: where a root keeps its state says code
// that nobody approved yet.
func (g stateGuard) isDealtWith(ctx context.Context, path string, belongs bool) error {
	id := keptID(path)
	known := id != "" && g.tf.target.Keeper != nil
	if known {
		void, err := g.tf.target.Keeper.Void(ctx, id)
		if err != nil {
			return fmt.Errorf("checking the lock for an unpushed state of root %s: %w", g.tf.target.Root.Name, err)
		}
		if void {
			return g.store.putAside(path)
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
		if err := g.tf.target.Keeper.Stored(ctx, id); err != nil {
			return fmt.Errorf("recording that the state of root %s was pushed: %w", g.tf.target.Root.Name, err)
		}
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing an unpushed state of root %s: %w", g.tf.target.Root.Name, err)
	}
	return nil
}

// isPushed tells whether the present state is the kept one. One that is hidden, as where
// tofu encrypted it, lists nothing, as a root without a state does.
func (g stateGuard) isPushed(ctx context.Context, path string) (pushed, hidden bool, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return false, false, fmt.Errorf("reading an unpushed state of root %s: %w", g.tf.target.Root.Name, err)
	}
	now, err := g.backend.pull(ctx)
	if err != nil {
		return false, false, err
	}
	kept, unread := digest.Decode(text)
	hidden = kept.Get("resources").Kind() != digest.Array
	return unread == nil && !hidden && states.SameContent(now, kept), hidden, nil
}

// notPushed says so, and has others know, whom a crash may have kept from that.
func (g stateGuard) notPushed(ctx context.Context, path string, known, hidden bool) error {
	done := "remove it once the current state has all its resources"
	if known {
		done = "once the current state has all its resources, " + isDealt(path)
	}
	advice := fmt.Sprintf("Push the file %s (%s state push), or %s.", path, g.tf.planner, done)
	switch {
	case hidden && known:
		advice += " chant can't read the file (it may be encrypted), so unlock it even after you push it."
	case hidden:
		advice += " chant can't read the file (it may be encrypted), so remove it after you push it."
	}
	if known && g.tf.target.Keeper.Keep(ctx, engine.KeptState{ID: keptID(path), Member: g.tf.target.Member, File: path}) != nil {
		advice += " " + notLocked
	}
	why := fmt.Sprintf("root %s is not planned: an apply left an unpushed state in %s on this machine, and a plan without it would create existing resources again", g.tf.target.Root.Name, path)
	return engine.Tell(errors.New(report.WithAdvice(why, advice)))
}

// putAside takes a kept state away that is void by somebody's word.
func (s stateStore) putAside(path string) error {
	aside := filepath.Join(s.dir, "kept-released")
	err := os.MkdirAll(aside, 0o700)
	if err == nil {
		err = os.Rename(path, filepath.Join(aside, filepath.Base(path)))
	}
	if err != nil {
		return fmt.Errorf("archiving an unpushed state: %w", err)
	}
	return nil
}
