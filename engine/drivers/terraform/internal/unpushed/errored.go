package unpushed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/report"
)

// RanFile is where a run directory notes ranIn.
const RanFile = "ran-in.json"

// ranIn is where an apply runs, for whoever has to look for what it left there.
type ranIn struct {
	Worktree string `json:"worktree"`
	Dir      string `json:"dir"`   // relative to it
	State    string `json:"state"` // place of the root's state
	Kept     string `json:"kept"`  // id of the state, should it be kept
}

// file is where the tool leaves a state that it can't store.
func (r ranIn) file() string { return filepath.Join(r.Worktree, r.Dir, layout.ErroredFile) }

// keptAs is the id of its state, "" where nobody is told of it.
func (r ranIn) keptAs(keeper engine.Keeper) string {
	switch {
	case keeper == nil:
		return ""
	case r.Kept == "": // of a version that drew none, or not read
		return newKeptID()
	}
	return r.Kept
}

// NoteWhere notes where an apply is about to run. A file that a checkout brings is in the
// tool's way, which would have no place for the state then but what it prints.
func (g Guard) NoteWhere() error {
	place, err := g.Backend.Place()
	var text []byte
	if err == nil {
		text, err = json.Marshal(ranIn{Worktree: g.TF.Target.Worktree, Dir: g.TF.Rel, State: place, Kept: newKeptID()})
	}
	if err == nil {
		err = g.TF.Tree.RemoveAll(filepath.Join(g.TF.Rel, layout.ErroredFile))
	}
	if err == nil {
		err = safefile.WriteDurably(filepath.Join(g.TF.Target.RunDir, RanFile), text)
	}
	if err != nil {
		return fmt.Errorf("recording where root %s is applied: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// read reads the file, nil for none.
func (r ranIn) read() ([]byte, error) {
	tree, err := os.OpenRoot(r.Worktree)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = tree.Close() }()
	f, err := safefile.OpenRegular(tree, filepath.Join(r.Dir, layout.ErroredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return safefile.ReadAtMost(f, tfjson.MaxState)
}

// errored is the state that the apply of a run directory left because its backend did not
// take it, absent for none, and where that ran.
func errored(runDir string) (state digest.Value, ran ranIn, err error) {
	text, err := os.ReadFile(filepath.Join(runDir, RanFile))
	if errors.Is(err, fs.ErrNotExist) {
		return digest.Value{}, ran, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &ran)
	}
	var left []byte
	if err == nil {
		left, err = ran.read()
	}
	if err != nil {
		return digest.Value{}, ran, fmt.Errorf("looking for an unpushed state: %w", err)
	}
	if left == nil {
		return digest.Value{}, ran, nil
	}
	if state, err = digest.Decode(left); err != nil {
		return digest.Value{}, ran, engine.Tell(fmt.Errorf("the unpushed state, in %s on the machine that applied, can't be read: %w", ran.file(), err))
	}
	return state, ran, nil
}

// ErroredOfGroup is errored, taken into the run directory: whoever opens the group once
// more makes its root anew, and would find the joined state from before the apply alone.
func ErroredOfGroup(runDir string) (digest.Value, error) {
	taken := filepath.Join(runDir, layout.ErroredFile)
	text, err := os.ReadFile(taken)
	if err == nil {
		return digest.Decode(text)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return digest.Value{}, fmt.Errorf("reading an unpushed state: %w", err)
	}
	state, _, err := errored(runDir)
	if err == nil && !state.IsAbsent() {
		err = safefile.WriteDurably(taken, []byte(state.String()))
	}
	return state, err
}

// KeepErrored keeps the state that a failed apply left, has every machine know of it, and
// says so in its outcome. One that can't be kept is told of too: no file keeps its member
// from being planned then.
func (s Store) KeepErrored(ctx context.Context, t engine.Target, printed bool, out *engine.Outcome) {
	state, ran, err := errored(t.RunDir)
	if err == nil && state.IsAbsent() && printed {
		err = errPrinted
	}
	if err == nil && state.IsAbsent() || s.Dir == "" {
		return
	}
	kept := engine.KeptState{ID: ran.keptAs(t.Keeper), Member: t.Member, File: ran.file()}
	var path string
	if err == nil {
		path, err = s.KeepState(t, ran.State, kept.ID, state)
	}
	if err == nil {
		kept.File = path
		out.Error = report.WithAdvice(out.Error, s.IsKept(t.Member, path))
	} else {
		advice := "The resources it created are missing from its state, and the unpushed state can't be saved. Import them into the current state"
		if t.Keeper != nil {
			advice += ". The root is locked until you then " + unlockWith(kept.ID)
		}
		out.Error = report.WithAdvice(out.Error, advice+".")
		out.Fault = errors.Join(out.Fault, err)
	}
	if t.Keeper == nil {
		return
	}
	if err := t.Keeper.Keep(context.WithoutCancel(ctx), kept); err != nil {
		out.Error = report.WithAdvice(out.Error, notLocked)
		out.Fault = errors.Join(out.Fault, err)
	}
}

const notLocked = "The lock could not be recorded, so other machines would create the same resources again: do not apply this root elsewhere."

// errPrinted is a state that was written nowhere: what is printed has no secret any more,
// and is no state that could be pushed.
var errPrinted = engine.Tell(errors.New("terraform could not save the state and printed it instead"))
