// Package unpushed saves a state that an apply could not store in its backend. Until a user deals with that
// state, it refuses to plan the root, because the plan would create existing resources again.
package unpushed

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

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// Store is the directory in which this machine saves the states that a backend rejected.
type Store struct {
	Dir     string // Config.StateDir; if it is empty, nothing is saved
	Scope   string
	Planner string // the program that advice names
}

// StatesDir returns the directory of the saved states. A file's name is rootPrefix, locationKey, and a
// description.
func (s Store) StatesDir() string { return filepath.Join(s.Dir, "kept") }

// rootPrefix starts the names of a root's files. It includes the project, because two workspace projects may
// have roots of the same name.
func (s Store) rootPrefix(t engine.Target) string {
	project, _ := filepath.Rel(t.Worktree, t.ProjectDir) // both paths are absolute
	return sandbox.RootKey(s.Scope, filepath.Join(project, t.Member))[:16] + "-"
}

// locationKey identifies where a state belongs, so that a renamed root still finds it. It includes the scope,
// because an environment's credentials also decide which backend is reached.
func (s Store) locationKey(place string) string {
	key := sha256.Sum256([]byte(s.Scope + "\x00" + place))
	return hex.EncodeToString(key[:8]) + "-"
}

// idSuffix matches the ID in a saved state's name, by which other machines know it. The state of a group's
// member has no ID.
var idSuffix = regexp.MustCompile(`\.([0-9a-f]{12})\.tfstate$`)

// newID returns a random ID, because two applies may leave the same state.
func newID() string {
	var id [6]byte
	_, _ = rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// idOf returns the ID in a file's name, or "".
func idOf(name string) string {
	if m := idSuffix.FindStringSubmatch(name); m != nil {
		return m[1]
	}
	return ""
}

// Save writes a state that the backend rejected to a file for the user. While the file exists, neither the root
// nor another with the same location is planned. id is empty for a group's member.
func (s Store) Save(t engine.Target, place, id string, state digest.Value) (path string, err error) {
	what := fmt.Sprintf("%s-%s-%s", t.Member, tfjson.TextAt(state, "lineage"), state.Get("serial"))
	if id != "" {
		what += "." + id
	}
	path = filepath.Join(s.StatesDir(), s.rootPrefix(t)+s.locationKey(place)+url.PathEscape(what+".tfstate"))
	if err = os.MkdirAll(s.StatesDir(), 0o700); err == nil {
		err = safefile.WriteDurably(path, []byte(state.String()))
	}
	if err != nil {
		return "", fmt.Errorf("saving the state of %s: %w", t.Member, err)
	}
	return path, nil
}

// Has reports whether the state with an ID is saved here.
func (s Store) Has(id string) (bool, error) {
	entries, err := os.ReadDir(s.StatesDir())
	if s.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("looking for unpushed states: %w", err)
	}
	for _, e := range entries {
		if idOf(e.Name()) == id {
			return true, nil
		}
	}
	return false, nil
}

// Advice tells the user where a state is saved and what to do with it.
func (s Store) Advice(member, path string) string {
	where := "there "
	if idOf(path) != "" {
		where = ""
	}
	return fmt.Sprintf("The unpushed state is saved in %s on the machine that applied, and %s cannot be planned %suntil you compare it with the current state and push it (%s state push), or %s.", path, member, where, s.Planner, howToDismiss(path))
}

// howToDismiss tells the user how to dismiss a saved state. Removing the file is not enough if other machines
// know its ID.
func howToDismiss(path string) string {
	if id := idOf(path); id != "" {
		return unlockWith(id)
	}
	return "remove the file"
}

func unlockWith(id string) string {
	return fmt.Sprintf("have an administrator comment `chant unlock %s` (or run that in a checkout that can push to the ledger)", id)
}

// archive moves away a state that a user has dismissed.
func (s Store) archive(path string) error {
	aside := filepath.Join(s.Dir, "kept-released")
	err := os.MkdirAll(aside, 0o700)
	if err == nil {
		err = os.Rename(path, filepath.Join(aside, filepath.Base(path)))
	}
	if err != nil {
		return fmt.Errorf("archiving an unpushed state: %w", err)
	}
	return nil
}

// UnknownOutcome returns the outcome of an apply whose exit was not observed. It saves any state that the apply
// left.
func (s Store) UnknownOutcome(ctx context.Context, t engine.Target) engine.Outcome {
	out := engine.Outcome{Unknown: true, Error: fmt.Sprintf("root %s: the outcome of the apply is unknown; plan again", t.Root.Name)}
	out.Progress = tfoutput.UnseenProgress(t.RunDir, "")
	s.SaveErrored(ctx, t, false, &out)
	return out
}
