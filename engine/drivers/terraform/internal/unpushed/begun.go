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

// begun notes an apply that somebody started: whoever did may be killed before they keep
// the state that it leaves, and nobody come back to its run.
type begun struct {
	RunDir string `json:"runDir"`
	State  string `json:"state"` // keptOf its place
}

// BegunDir holds the notes.
func (s Store) BegunDir() string { return filepath.Join(s.Dir, "begun") }

func (s Store) begunFile(t engine.Target) string {
	run := sha256.Sum256([]byte(t.RunDir))
	return filepath.Join(s.BegunDir(), s.keptPrefix(t)+hex.EncodeToString(run[:8])+".json")
}

// NoteBegun notes the apply that is about to start.
func (g Guard) NoteBegun() error {
	if g.Store.Dir == "" {
		return nil
	}
	place, err := g.Backend.Place()
	var text []byte
	if err == nil {
		text, err = json.Marshal(begun{RunDir: g.TF.Target.RunDir, State: g.Store.keptOf(place)})
	}
	if err == nil {
		err = os.MkdirAll(g.Store.BegunDir(), 0o700)
	}
	if err == nil {
		err = safefile.WriteDurably(g.Store.begunFile(g.TF.Target), text)
	}
	if err != nil {
		return fmt.Errorf("recording the start of the apply of root %s: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// SeenToEnd takes the note away of an apply of which nothing is left to be kept. One that
// stays has the next plan look once more.
func (s Store) SeenToEnd(t engine.Target) {
	if s.Dir != "" {
		_ = os.Remove(s.begunFile(t))
	}
}

// keepLeft keeps what applies of the root left, or of what has its place, that nobody saw
// end.
func (g Guard) keepLeft(ctx context.Context) error {
	entries, err := os.ReadDir(g.Store.BegunDir())
	if g.Store.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var place string
	if err == nil {
		place, err = g.Backend.Place()
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") { // one that a killed write left is none
			continue
		}
		if err == nil {
			err = g.keepLeftBy(ctx, filepath.Join(g.Store.BegunDir(), e.Name()), place)
		}
	}
	if err != nil {
		return fmt.Errorf("checking for an interrupted apply of root %s: %w", g.TF.Target.Root.Name, err)
	}
	return nil
}

// keepLeftBy does so with one of them.
func (g Guard) keepLeftBy(ctx context.Context, note, place string) error {
	text, err := os.ReadFile(note)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // seen to end meanwhile
	}
	var b begun
	if err == nil {
		err = json.Unmarshal(text, &b)
	}
	if err != nil {
		return err
	}
	if b.State != g.Store.keptOf(place) && !strings.HasPrefix(filepath.Base(note), g.Store.keptPrefix(g.TF.Target)) {
		return nil
	}
	if !safefile.IsGone(b.RunDir) {
		st, err := exec.Recover(filepath.Join(b.RunDir, layout.ApplyDir))
		notStarted := errors.Is(err, exec.ErrNotStarted)
		if err != nil && !notStarted {
			return err
		}
		if !notStarted && (st.State == exec.None || st.State == exec.Running) {
			return nil // it is about to start, or has its state's lock
		}
		state, ran, err := errored(b.RunDir)
		if err == nil && !state.IsAbsent() {
			_, err = g.Store.KeepState(g.TF.Target, ran.State, ran.keptAs(g.TF.Target.Keeper), state)
		}
		if err != nil {
			err = g.unkept(ctx, ran, err)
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

// unkept is why a root can't be planned of which a state was left that can't be kept, nil
// once somebody answers for the present one.
func (g Guard) unkept(ctx context.Context, ran ranIn, why error) error {
	if g.TF.Target.Keeper == nil || ran.Kept == "" {
		return why
	}
	void, err := g.TF.Target.Keeper.Void(ctx, ran.Kept)
	if err == nil && void {
		return nil
	}
	if err == nil {
		err = g.TF.Target.Keeper.Keep(ctx, engine.KeptState{ID: ran.Kept, Member: g.TF.Target.Member, File: ran.file()})
	}
	told := fmt.Sprintf("root %s is not planned: an apply created resources that are missing from its state, and the local file %s that lists them can't be saved", g.TF.Target.Root.Name, ran.file())
	told = report.WithAdvice(told, "Import the missing resources into the current state, and then "+unlockWith(ran.Kept)+".")
	return errors.Join(engine.Tell(errors.New(told)), why, err)
}
