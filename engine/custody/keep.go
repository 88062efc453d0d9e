package custody

import (
	"bytes"
	"reflect"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// Change is what someone other than the server did to a file. A nil version means that the file does not exist.
type Change struct {
	Path          string
	Before, After []byte
}

// The ledger directories that only the server may write: mergeDirs in any claimed environment, and applyDirs where it
// also applies.
var (
	mergeDirs = []string{"_merges", "_rewrites", "_rules"}
	applyDirs = []string{"_applies", "_changes", "_corrections", "_green-applies", "_partial-applies", "_states"}
)

// Guards reports whether changes by others to a file must pass through Keep.
func (c Claims) Guards(path string) bool {
	dir, env := record.Locate(path)
	switch {
	case path == Path, path == record.AccountsPath, dir == copiesDir, dir == "_gates":
		return true
	case dir == "_waiting", dir == "_repairs", dir == "_documents", dir == "_sources":
		return c.In("") == Applies
	case dir == "_holds", slices.Contains(mergeDirs, dir):
		return c.In(env) != None
	case slices.Contains(applyDirs, dir):
		return c.In(env) == Applies
	}
	return false
}

// Keep returns the version of a file that the server accepts after another writer changed it. own is the version that
// it accepted before.
func (c Claims) Keep(own []byte, change Change) []byte {
	if !c.Guards(change.Path) {
		return change.After
	}
	if change.Path == record.AccountsPath { // an added name can only exclude an approver
		return keepLines(own, change, func(_, line []byte) []byte { return line })
	}
	switch dir, env := record.Locate(change.Path); dir {
	case "_gates":
		return keepLines(own, change, c.gateLine)
	case "_waiting":
		return keepLines(own, change, c.waitingLine)
	case "_holds":
		return c.keepHolds(env, own, change)
	case "_documents", "_sources":
		if own == nil { // the hash in the name does not cover every field, so a stored plan stays as it is
			return change.After
		}
	case "_repairs":
		if c.leavesRepair(own) && c.leavesRepair(change.After) {
			return change.After
		}
		return keepRepair(own, change)
	}
	return own
}

// keepRepair is Keep for the record of a repair. The only change that it accepts is that a drift check has found
// nothing left to correct, which ends the repair.
func keepRepair(own []byte, change Change) []byte {
	ours, ourErr := record.ParseRepair(own)
	theirs, theirErr := record.ParseRepair(change.After)
	if ourErr != nil || theirErr != nil {
		return own
	}
	canEnd := ours.Drift && ours.Open() && !ours.InSync
	if !canEnd || !theirs.InSync {
		return own
	}
	ours.InSync = true
	ours.Seen = ""
	return ours.JSON()
}

// Leaves reports whether another writer's version of a file (theirs) stays on the ledger although the server believes a
// different one (kept). A deployment from the command line reads its own records again, and would stop if the server
// replaced them.
func Leaves(path string, kept, theirs []byte) bool {
	dir, env := record.Locate(path)
	if dir == "_holds" {
		return reflect.DeepEqual(freezesOf(env, kept), freezesOf(env, theirs))
	}
	return dir == "_waiting" || slices.Contains(applyDirs, dir)
}

// Doubts reports whether the server would have ignored a change if it had applied in env at the time. It is asked when
// the server takes an environment over. Approvals raise no doubt, because each is checked when it is counted.
func Doubts(env string, change Change) bool {
	if !Concerns(env, change.Path) {
		return false
	}
	applying := Claims{Branches: map[string]map[string]Role{"": {env: Applies}}}
	return !bytes.Equal(applying.Keep(change.Before, change), change.After)
}

// Concerns reports whether [Doubts] can be true for a change to this file, so that callers read only such files.
func Concerns(env, path string) bool {
	dir, name := record.Locate(path)
	if dir == "_repairs" {
		return true
	}
	ofEnv := dir == "_holds" || slices.Contains(mergeDirs, dir) || slices.Contains(applyDirs, dir)
	return ofEnv && name == env
}

// leavesRepair reports whether others may write a repair's record: data is nil, or the repair is in an environment that
// the server does not apply.
func (c Claims) leavesRepair(data []byte) bool {
	if data == nil {
		return true
	}
	repair, err := record.ParseRepair(data)
	return err == nil && c.In(repair.Env) != Applies
}
