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

// KeptDir holds the states that an apply left and no backend took.
func (s Store) KeptDir() string { return filepath.Join(s.Dir, "kept") }

// keptPrefix begins the names of a member's files in it. Two projects of a workspace may
// have members of one name.
func (s Store) keptPrefix(t engine.Target) string {
	project, _ := filepath.Rel(t.Worktree, t.ProjectDir) // an opened target has it
	return sandbox.MemberKey(s.Scope, filepath.Join(project, t.Member))[:16] + "-"
}

// keptOf follows in their names, for the place that the state belongs in: a root that is
// renamed has its state where it was. Where that is, credentials say too, and they are
// those of an environment.
func (s Store) keptOf(place string) string {
	key := sha256.Sum256([]byte(s.Scope + "\x00" + place))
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

// KeepState saves a state that its backend did not take, for a person to look at. Nothing
// of the member, nor of what has its place, is planned as long as it is there. Its id is ""
// in a group.
func (s Store) KeepState(t engine.Target, place, id string, state digest.Value) (path string, err error) {
	what := fmt.Sprintf("%s-%s-%s", t.Member, tfjson.TextAt(state, "lineage"), state.Get("serial"))
	if id != "" {
		what += "." + id
	}
	path = filepath.Join(s.KeptDir(), s.keptPrefix(t)+s.keptOf(place)+url.PathEscape(what+".tfstate"))
	if err = os.MkdirAll(s.KeptDir(), 0o700); err == nil {
		err = safefile.WriteDurably(path, []byte(state.String()))
	}
	if err != nil {
		return "", fmt.Errorf("saving the state of %s: %w", t.Member, err)
	}
	return path, nil
}

// Has reports whether the state with an ID is saved here.
func (s Store) Has(id string) (bool, error) {
	entries, err := os.ReadDir(s.KeptDir())
	if s.Dir == "" || errors.Is(err, fs.ErrNotExist) {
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

// IsKept says where a state is that its backend did not take, and what to do.
func (s Store) IsKept(member, path string) string {
	where := "there "
	if keptID(path) != "" {
		where = ""
	}
	return fmt.Sprintf("The unpushed state is saved in %s on the machine that applied, and %s cannot be planned %suntil you compare it with the current state and push it (%s state push), or %s.", path, member, where, s.Planner, isDealt(path))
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

// putAside takes a kept state away that is void by somebody's word.
func (s Store) putAside(path string) error {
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

// UnknownOutcome is the outcome of an apply whose end nobody saw. The tool may have come to it.
func (s Store) UnknownOutcome(ctx context.Context, t engine.Target) engine.Outcome {
	out := engine.Outcome{Unknown: true, Error: fmt.Sprintf("root %s: the outcome of the apply is unknown; plan again", t.Root.Name)}
	out.Progress = tfoutput.UnseenProgress(t.RunDir, "")
	s.KeepErrored(ctx, t, false, &out)
	return out
}
