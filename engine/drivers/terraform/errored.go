package terraform

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/report"
)

// erroredFile is where the tool writes a state that the backend did not take, in the
// directory that it runs in. What the apply made is then known to that file alone, and
// goes with the checkout unless it is taken out of it.
const erroredFile = "errored.tfstate"

// ranFile is where a run directory notes ranIn.
const ranFile = "ran-in.json"

// ranIn is where an apply runs, for whoever has to look for what it left there.
type ranIn struct {
	Worktree string `json:"worktree"`
	Dir      string `json:"dir"`   // relative to it
	State    string `json:"state"` // place of the root's state
	Kept     string `json:"kept"`  // id of the state, should it be kept
}

// file is where the tool leaves a state that it can't store.
func (r ranIn) file() string { return filepath.Join(r.Worktree, r.Dir, erroredFile) }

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

// noteWhere notes where an apply is about to run. A file that a checkout brings is in the
// tool's way, which would have no place for the state then but what it prints.
func (g stateGuard) noteWhere() error {
	place, err := g.backend.place()
	var text []byte
	if err == nil {
		text, err = json.Marshal(ranIn{Worktree: g.tf.target.Worktree, Dir: g.tf.rel, State: place, Kept: newKeptID()})
	}
	if err == nil {
		err = g.tf.tree.RemoveAll(filepath.Join(g.tf.rel, erroredFile))
	}
	if err == nil {
		err = writeDurably(filepath.Join(g.tf.target.RunDir, ranFile), text)
	}
	if err != nil {
		return fmt.Errorf("recording where root %s is applied: %w", g.tf.target.Root.Name, err)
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
	f, err := openRegular(tree, filepath.Join(r.Dir, erroredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return readAtMost(f, maxState)
}

// errored is the state that the apply of a run directory left because its backend did not
// take it, absent for none, and where that ran.
func errored(runDir string) (state digest.Value, ran ranIn, err error) {
	text, err := os.ReadFile(filepath.Join(runDir, ranFile))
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

// erroredOfGroup is errored, taken into the run directory: whoever opens the group once
// more makes its root anew, and would find the joined state from before the apply alone.
func erroredOfGroup(runDir string) (digest.Value, error) {
	taken := filepath.Join(runDir, erroredFile)
	text, err := os.ReadFile(taken)
	if err == nil {
		return digest.Decode(text)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return digest.Value{}, fmt.Errorf("reading an unpushed state: %w", err)
	}
	state, _, err := errored(runDir)
	if err == nil && !state.IsAbsent() {
		err = writeDurably(taken, []byte(state.String()))
	}
	return state, err
}

// keepErrored keeps the state that a failed apply left, has every machine know of it, and
// says so in its outcome. One that can't be kept is told of too: no file keeps its member
// from being planned then.
func (s stateStore) keepErrored(ctx context.Context, t engine.Target, printed bool, out *engine.Outcome) {
	state, ran, err := errored(t.RunDir)
	if err == nil && state.IsAbsent() && printed {
		err = errPrinted
	}
	if err == nil && state.IsAbsent() || s.dir == "" {
		return
	}
	kept := engine.KeptState{ID: ran.keptAs(t.Keeper), Member: t.Member, File: ran.file()}
	var path string
	if err == nil {
		path, err = s.keepState(t, ran.State, kept.ID, state)
	}
	if err == nil {
		kept.File = path
		out.Error = report.WithAdvice(out.Error, s.isKept(t.Member, path))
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

// isPrinted tells that there is a state in what the tool printed.
func isPrinted(text []byte) bool { return bytes.Contains(withoutState(text), []byte(stateLeftOut)) }

// statesBegin are the first lines of a state that terraform prints where it can write it
// nowhere: it holds every secret that the root has.
var statesBegin = [...]string{"{", `  "version": `}

// isStateLine tells that a line is a state as tofu prints it: whole in one line.
func isStateLine(line string) bool {
	return strings.HasPrefix(line, `{"`) && strings.Contains(line, `"lineage":`)
}

const stateLeftOut = "(state omitted)"

// withoutState is what the tool printed without a state in it.
func withoutState(text []byte) []byte {
	var out []byte
	sink := statesOut(func(line string) { out = append(append(out, line...), '\n') })
	for line := range strings.Lines(string(text)) {
		sink(strings.TrimSuffix(line, "\n"))
	}
	return out
}

// shownLines hands the lines of a tool's streams on to a sink, but no state. The two come
// in between each other, and each is looked at by itself.
func shownLines(to engine.Sink) func(stream, line string) {
	if to == nil {
		return nil
	}
	streams := map[string]engine.Sink{}
	return func(stream, line string) {
		if streams[stream] == nil {
			streams[stream] = statesOut(to)
		}
		streams[stream](line)
	}
}

// statesOut is a sink that lets lines through to another one, but no state.
func statesOut(to engine.Sink) engine.Sink {
	begun, within, goesOn := false, false, false
	return func(line string) {
		was := begun
		begun = false
		switch {
		case goesOn: // a long line comes in pieces
			goesOn = len(line) >= exec.MaxLine
			return
		case within:
			within = line != "}"
			return
		case was && strings.HasPrefix(line, statesBegin[1]):
			within = true
			to(stateLeftOut)
			return
		case was:
			to(statesBegin[0])
		}
		switch {
		case line == statesBegin[0]:
			begun = true // what it begins the next line tells
		case isStateLine(line):
			goesOn = len(line) >= exec.MaxLine
			to(stateLeftOut)
		default:
			to(line)
		}
	}
}
