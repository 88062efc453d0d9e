package unpushed

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/report"
)

// startNote records that an apply has started. If chant is killed before it saves a rejected state, the next
// plan finds the run through this note.
type startNote struct {
	RunDir string `json:"runDir"`
	// State is the locationKey of the root's state.
	State string `json:"state"`
}

// NotesDir returns the directory of the notes of started applies.
func (s Store) NotesDir() string { return filepath.Join(s.Dir, "begun") }

func (s Store) noteFile(t engine.Target) string {
	run := sha256.Sum256([]byte(t.RunDir))
	return filepath.Join(s.NotesDir(), s.rootPrefix(t)+hex.EncodeToString(run[:8])+".json")
}

// NoteStart records that an apply is about to start.
func (g Guard) NoteStart() error {
	if g.Store.Dir == "" {
		return nil
	}
	place, err := g.Backend.Location()
	var text []byte
	if err == nil {
		text, err = json.Marshal(startNote{RunDir: g.TF.Target.RunDir, State: g.Store.locationKey(place)})
	}
	if err == nil {
		err = os.MkdirAll(g.Store.NotesDir(), 0o700)
	}
	if err == nil {
		err = safefile.WriteDurably(g.Store.noteFile(g.TF.Target), text)
	}
	if err != nil {
		return fmt.Errorf("recording the start of the apply of root %s: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// NoteEnd removes the note of an apply that has left nothing to save. If that fails, the next plan checks the
// run again.
func (s Store) NoteEnd(t engine.Target) {
	if s.Dir != "" {
		_ = os.Remove(s.noteFile(t))
	}
}

// saveAbandoned saves the states left by interrupted applies of this root, or of another with the same location.
func (g Guard) saveAbandoned(ctx context.Context) error {
	entries, err := os.ReadDir(g.Store.NotesDir())
	if g.Store.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var place string
	if err == nil {
		place, err = g.Backend.Location()
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") { // a dot marks an unfinished write
			continue
		}
		if err == nil {
			err = g.saveAbandonedRun(ctx, filepath.Join(g.Store.NotesDir(), e.Name()), place)
		}
	}
	if err != nil {
		return fmt.Errorf("checking for an interrupted apply of root %s: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// saveAbandonedRun saves the state of the apply in one note, if that apply has ended.
func (g Guard) saveAbandonedRun(ctx context.Context, note, place string) error {
	text, err := os.ReadFile(note)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the apply has ended meanwhile
	}
	var b startNote
	if err == nil {
		err = json.Unmarshal(text, &b)
	}
	if err != nil {
		return err
	}
	if b.State != g.Store.locationKey(place) && !strings.HasPrefix(filepath.Base(note), g.Store.rootPrefix(g.TF.Target)) {
		return nil
	}
	if !safefile.IsMissing(b.RunDir) {
		st, err := exec.Recover(filepath.Join(b.RunDir, layout.ApplyDir))
		notStarted := errors.Is(err, exec.ErrNotStarted)
		if err != nil && !notStarted {
			return err
		}
		pending := st.State == exec.None || st.State == exec.Running
		if pending && !notStarted {
			return nil // the apply is about to start, or still holds the state lock
		}
		state, ran, err := readErrored(b.RunDir)
		if err == nil && !state.IsAbsent() {
			_, err = g.Store.Save(g.TF.Target, ran.State, ran.idFor(g.TF.Target.UnpushedStates), state)
		}
		if err != nil {
			err = g.unsavedError(ctx, ran, err)
		}
		if err != nil {
			return err
		}
	}
	if err := os.Remove(note); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// unsavedError returns the error for a state that was left but cannot be saved. It returns nil once a user has
// dismissed the state.
func (g Guard) unsavedError(ctx context.Context, ran applySite, why error) error {
	if g.TF.Target.UnpushedStates == nil || ran.ID == "" {
		return why
	}
	void, err := g.TF.Target.UnpushedStates.Void(ctx, ran.ID)
	if err == nil && void {
		return nil
	}
	if err == nil {
		err = g.TF.Target.UnpushedStates.Keep(ctx, engine.UnpushedState{ID: ran.ID, Member: g.TF.Target.Member, File: ran.file()})
	}
	told := fmt.Sprintf("root %s is not planned: an apply created resources that are missing from its state, and the local file %s that lists them can't be saved", g.TF.Target.Root.Name, ran.file())
	told = report.WithAdvice(told, "Import the missing resources into the current state, and then "+unlockWith(ran.ID)+".")
	return errors.Join(engine.Tell(errors.New(told)), why, err)
}
