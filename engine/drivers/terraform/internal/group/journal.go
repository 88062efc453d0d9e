package group

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/run"
)

// record is the content of a journal. It has everything needed to give each member its state, from before the
// apply until the last push.
type record struct {
	Group string `json:"group"`
	// RunDir holds the joined state during the apply.
	RunDir string `json:"runDir"`
	// Memo is opaque data of the caller.
	Memo    []byte         `json:"memo"`
	Members []memberRecord `json:"members"`
	// Joined is the joined state after the apply. It is absent until then.
	Joined digest.Value `json:"joined,omitzero"`
	// Ended is set together with Joined.
	Ended exitRecord `json:"ended"`
	// Unstarted says that nothing was applied yet.
	Unstarted bool `json:"unstarted,omitempty"`
	// AllPushed says that every member's backend has its state. Only the call of GroupTarget.Settled remains, so the
	// record has no states.
	AllPushed bool `json:"given,omitempty"`
	// SomeUnpushed is like AllPushed, but some states are only saved in files.
	SomeUnpushed bool `json:"kept,omitempty"`
}

type memberRecord struct {
	Member string `json:"member"`
	ID     string `json:"id"`
	// State is the state before the apply.
	State digest.Value `json:"state,omitzero"`
	// Lineage is used if the member has no state yet.
	Lineage   string      `json:"lineage"`
	Providers []string    `json:"providers"`
	Sent      checkpoints `json:"sent,omitzero"`
}

// exitRecord says how an apply ended. Seen is false if its exit was not observed, or it was killed.
type exitRecord struct {
	Seen     bool `json:"seen"`
	ExitCode int  `json:"exitCode"`
	// Message describes a failure to the user.
	Message string `json:"said"`
	// Progress is by member ID.
	Progress map[string]run.Progress `json:"progress,omitempty"`
}

func (j record) joinable() []states.Member {
	all := make([]states.Member, len(j.Members))
	for i, m := range j.Members {
		all[i] = states.Member{ID: m.ID, State: m.State, Lineage: m.Lineage, Providers: m.Providers}
	}
	return all
}

func newLineage() string { return uuid.NewString() }

// journalPurpose is bound into the encryption, so that no other sealed file can pass for a journal.
const journalPurpose = "terraform group"

// journal is the encrypted file that makes one group's apply recoverable.
type journal struct {
	key  sealed.Key
	path string
}

// journal returns the journal of a run directory. Its name starts with a hash of the scope, so that a scope's
// journals can be listed without the key.
func (g *Grouper) journal(t engine.GroupTarget) journal {
	name := sha256.Sum256([]byte(t.RunDir))
	return journal{g.key, filepath.Join(g.journals(), g.scope()+hex.EncodeToString(name[:16]))}
}

func (g *Grouper) journals() string { return journalsIn(g.Opener.Host.Config.StateDir) }

func journalsIn(stateDir string) string { return filepath.Join(stateDir, "groups") }

func (g *Grouper) scope() string {
	name := sha256.Sum256([]byte(g.Opener.Host.Config.Scope))
	return hex.EncodeToString(name[:8]) + "-"
}

// Unended implements engine.Grouper.
func (g *Grouper) Unended() ([]engine.UnendedGroup, error) {
	return unended(g.journals(), g.scope(), g.key)
}

// Unended returns the unfinished applies of every scope that has its journals in stateDir.
func Unended(stateDir string, key sealed.Key) ([]engine.UnendedGroup, error) {
	return unended(journalsIn(stateDir), "", key)
}

func unended(dir, scope string, key sealed.Key) ([]engine.UnendedGroup, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("looking for journals of groups: %w", err)
	}
	var out []engine.UnendedGroup
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), scope) || strings.HasPrefix(e.Name(), ".") { // a dot marks an unfinished write
			continue
		}
		path := filepath.Join(dir, e.Name())
		one := engine.UnendedGroup{Journal: path}
		content, begun, err := journal{key, path}.read()
		one.Memo, one.Err = content.Memo, err
		if begun || err != nil {
			out = append(out, one)
		}
	}
	return out, nil
}

// archiveDir holds the journals that a user has dismissed.
func (g *Grouper) archiveDir() string {
	return filepath.Join(g.Opener.Host.Config.StateDir, "groups-released")
}

// Forget implements engine.Grouper.
func (g *Grouper) Forget(u engine.UnendedGroup) error {
	err := os.MkdirAll(g.archiveDir(), 0o700)
	if err == nil {
		err = os.Rename(u.Journal, filepath.Join(g.archiveDir(), filepath.Base(u.Journal)))
	}
	if err != nil {
		return fmt.Errorf("archiving the journal of a group: %w", err)
	}
	return nil
}

// begin writes the first record. Nothing may be applied without it, so a system error is shown to the user.
func (j journal) begin(content record) error {
	err := j.write(content)
	if no, ok := errors.AsType[syscall.Errno](err); ok {
		return engine.Tell(fmt.Errorf("nothing was applied: the journal of the group %s can't be written to the state directory of the machine that applies (%w); fix that and apply again", content.Group, no))
	}
	return err
}

func (j journal) write(content record) error {
	text, err := json.Marshal(content)
	if err == nil {
		err = j.key.Write(j.path, journalPurpose, text)
	}
	if err != nil {
		return fmt.Errorf("writing the journal of the group %s: %w", content.Group, err)
	}
	return nil
}

// read returns the record. begun is false if there is no journal.
func (j journal) read() (content record, begun bool, err error) {
	text, err := j.key.Read(j.path, journalPurpose)
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &content)
	}
	if err != nil {
		return record{}, false, fmt.Errorf("reading the journal of a group: %w", err)
	}
	return content, true, nil
}

// UnsettledIn reports whether a run directory in dir may hold the only copy of a member's state.
func UnsettledIn(dir string) bool {
	runs, _ := os.ReadDir(dir) // the caller cannot delete what it cannot list
	return slices.ContainsFunc(runs, func(e fs.DirEntry) bool { return unsettled(filepath.Join(dir, e.Name())) })
}

// unsettled reports whether a group's apply began in a run directory and has not stored every member's state.
// The directory may then hold the only copy.
func unsettled(runDir string) bool {
	st, err := exec.Recover(filepath.Join(runDir, layout.ApplyDir))
	begun := st.State != exec.None
	if err != nil { // after any other error, assume that it began
		begun = !errors.Is(err, exec.ErrNotStarted)
	}
	return begun && safefile.IsMissing(filepath.Join(runDir, outcomeFile))
}

func (j journal) remove() error {
	if err := os.Remove(j.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the journal of a group: %w", err)
	}
	return nil
}
