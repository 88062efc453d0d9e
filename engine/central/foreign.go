package central

import (
	"bytes"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/record"
)

// Edit is a change to a file of the ledger that the server did not make.
type Edit struct {
	Commit string `json:"commit"`
	Path   string `json:"path"`
	// Env is the environment whose gates the edit could open, or "" for all.
	Env string `json:"env,omitempty"`
	// HasSeal is set if the commit claims to be the server's, with a seal that the server cannot verify. The seal may be
	// forged, or made with a lost key.
	HasSeal bool `json:"hasSeal,omitempty"`
}

// harmlessDirs are the ledger directories whose files approve nothing, or are checked against the hash in their name.
var harmlessDirs = []string{"_documents", "_sources", "_waiting", "_refused", "_groups", "_apply-jobs", "_deployments", "_last-deployments", "_pull-envs"}

// Concerns reports whether an edit to a file could open a gate.
func Concerns(path string) bool {
	dir, _ := record.Locate(path)
	return strings.HasPrefix(dir, "_") && !slices.Contains(harmlessDirs, dir)
}

// Affected returns the environments whose gates an edit could open, where "" means all. Gates rely on the records of
// merges and applies, and on revocations not being deleted.
func Affected(change custody.Change) []string {
	dir, env := record.Locate(change.Path)
	before := change.Before
	after := change.After
	if dir == "_holds" {
		before = custody.WithoutFreezes(before)
		after = custody.WithoutFreezes(after)
	}
	switch {
	case !Concerns(change.Path), bytes.Equal(before, after), dir == "_gates" && onlyAppends(before, after):
		return nil
	case dir == "_gates":
		return []string{""}
	case dir == "_repairs":
		return slices.Compact(slices.Concat(repairEnv(before), repairEnv(after)))
	}
	return []string{env}
}

// onlyAppends reports whether every earlier line is intact. Appending is harmless, because a new approval counts only
// if the forge confirms it or it is signed.
func onlyAppends(before, after []byte) bool {
	before = bytes.TrimSuffix(before, []byte("\n"))
	rest, intact := bytes.CutPrefix(after, before)
	if !intact {
		return false
	}
	return len(before) == 0 || len(rest) == 0 || rest[0] == '\n'
}

func repairEnv(data []byte) []string {
	if data == nil {
		return nil
	}
	repair, _ := record.ParseRepair(data) // an invalid one has no Env, and so concerns all
	return []string{repair.Env}
}

// Scan is how far the server has looked through a ledger for the edits of others.
type Scan struct {
	// Accepted is the commit up to which the ledger is trusted, and Tip the newest one that was looked at.
	Accepted string `json:"accepted"`
	Tip      string `json:"tip"`
	// Edits has the first edit that concerns each environment.
	Edits []Edit `json:"edits,omitempty"`
}

// Add records an edit if it is the first for its environment, and an enforced central rule selects that environment.
func (s *Scan) Add(edit Edit, rules Set) {
	if slices.ContainsFunc(s.Edits, func(e Edit) bool { return e.Env == edit.Env }) {
		return
	}
	if edit.Env == "" || len(rules.In(edit.Env).Enforced()) > 0 {
		s.Edits = append(s.Edits, edit)
	}
}

// EditOf returns the first edit that concerns an environment.
func (s *Scan) EditOf(env string) (edit Edit, found bool) {
	for _, e := range s.Edits {
		if e.Env == "" || e.Env == env {
			return e, true
		}
	}
	return Edit{}, false
}
