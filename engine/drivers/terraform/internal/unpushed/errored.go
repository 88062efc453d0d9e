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

// ApplyDirFile is the file in a run directory that says where its apply runs.
const ApplyDirFile = "ran-in.json"

// applySite says where an apply runs, so that a state which it leaves can be found after a crash.
type applySite struct {
	Worktree string `json:"worktree"`
	// Dir is relative to the worktree.
	Dir string `json:"dir"`
	// State is the location of the root's state.
	State string `json:"state"`
	// ID is for the state, if it has to be saved.
	ID string `json:"kept"`
}

// file returns where Terraform leaves a state that it cannot store.
func (r applySite) file() string { return filepath.Join(r.Worktree, r.Dir, layout.ErroredFile) }

// idFor returns the ID by which other machines will know the rejected state, or "" if unpushedStates is nil.
func (r applySite) idFor(unpushedStates engine.UnpushedStates) string {
	switch {
	case unpushedStates == nil:
		return ""
	case r.ID == "": // the file has no ID, or could not be read
		return newID()
	}
	return r.ID
}

// NoteWhere records where an apply is about to run. It removes a committed errored.tfstate, which could make
// Terraform print a rejected state instead of saving it.
func (g Guard) NoteWhere() error {
	place, err := g.Backend.Location()
	var text []byte
	if err == nil {
		text, err = json.Marshal(applySite{Worktree: g.TF.Target.Worktree, Dir: g.TF.Rel, State: place, ID: newID()})
	}
	if err == nil {
		err = g.TF.Tree.RemoveAll(filepath.Join(g.TF.Rel, layout.ErroredFile))
	}
	if err == nil {
		err = safefile.WriteDurably(filepath.Join(g.TF.Target.RunDir, ApplyDirFile), text)
	}
	if err != nil {
		return fmt.Errorf("recording where root %s is applied: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// read returns the rejected state, or nil if there is none.
func (r applySite) read() ([]byte, error) {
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

// readErrored returns the rejected state that a run's apply left, and where that apply ran. The value is absent
// if there is none.
func readErrored(runDir string) (state digest.Value, ran applySite, err error) {
	text, err := os.ReadFile(filepath.Join(runDir, ApplyDirFile))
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

// ErroredOfGroup returns the rejected state of a group's apply. It copies the state into the run directory,
// because reopening the group recreates its generated root.
func ErroredOfGroup(runDir string) (digest.Value, error) {
	taken := filepath.Join(runDir, layout.ErroredFile)
	text, err := os.ReadFile(taken)
	if err == nil {
		return digest.Decode(text)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return digest.Value{}, fmt.Errorf("reading an unpushed state: %w", err)
	}
	state, _, err := readErrored(runDir)
	if err == nil && !state.IsAbsent() {
		err = safefile.WriteDurably(taken, []byte(state.String()))
	}
	return state, err
}

// SaveErrored saves the state that a failed apply left, tells the other machines, and adds advice to the
// outcome. It tells them even if saving fails, because then no file stops the next plan.
func (s Store) SaveErrored(ctx context.Context, t engine.Target, printed bool, out *engine.Outcome) {
	state, ran, err := readErrored(t.RunDir)
	if err == nil && state.IsAbsent() && printed {
		err = errPrinted
	}
	nothingLeft := err == nil && state.IsAbsent()
	if nothingLeft || s.Dir == "" {
		return
	}
	kept := engine.UnpushedState{ID: ran.idFor(t.UnpushedStates), Member: t.Member, File: ran.file()}
	var path string
	if err == nil {
		path, err = s.Save(t, ran.State, kept.ID, state)
	}
	if err == nil {
		kept.File = path
		out.Error = report.WithAdvice(out.Error, s.Advice(t.Member, path))
	} else {
		advice := "The resources it created are missing from its state, and the unpushed state can't be saved. Import them into the current state"
		if t.UnpushedStates != nil {
			advice += ". The root is locked until you then " + unlockWith(kept.ID)
		}
		out.Error = report.WithAdvice(out.Error, advice+".")
		out.Fault = errors.Join(out.Fault, err)
	}
	if t.UnpushedStates == nil {
		return
	}
	if err := t.UnpushedStates.Keep(context.WithoutCancel(ctx), kept); err != nil {
		out.Error = report.WithAdvice(out.Error, notLocked)
		out.Fault = errors.Join(out.Fault, err)
	}
}

const notLocked = "The lock could not be recorded, so other machines would create the same resources again: do not apply this root elsewhere."

// errPrinted means that Terraform could only print the state. The printed copy has its secrets masked, so it
// cannot be pushed.
var errPrinted = engine.Tell(errors.New("terraform could not save the state and printed it instead"))
