package guards

// This file locks a root whose newest state exists on only one machine, so that no other machine plans from a stale
// state. The locks are on the ledger.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// StateLocks locates one environment's lock record in a ledger.
type StateLocks struct {
	st          *stage.Stage
	client      *repository.Client
	prefix, env string
}

// StateLocksOf returns the locks of one project in one environment.
func StateLocksOf(st *stage.Stage, client *repository.Client, projectName, env string) StateLocks {
	return StateLocks{st, client, project.LedgerPrefix(projectName), env}
}

// ReadGroupLocks reads an environment's lock record.
func ReadGroupLocks(snap *ledger.Snapshot, prefix, env string) (record.Groups, error) {
	groups, found, err := groupsIn(snap, record.GroupsPath(prefix, env))
	if err == nil && !found {
		groups.Env = env
	}
	return groups, err
}

// groupsIn reads the lock record at a path of the ledger.
func groupsIn(snap *ledger.Snapshot, path string) (groups record.Groups, found bool, err error) {
	data, found, err := snap.Read(path)
	_, unfit := errors.AsType[*git.UnfitError](err)
	// A file that git refuses to read, such as one that is too large, is not absent. It is reported as unreadable below.
	absent := err != nil || !found
	if absent && !unfit {
		return record.Groups{}, false, err
	}
	if err == nil {
		groups, err = record.ParseGroups(path, data)
	}
	if err != nil {
		return record.Groups{}, false, GroupsUnreadableError{path, err}
	}
	return groups, true, nil
}

// GroupsUnreadableError reports an invalid lock record. It must be restored; unlocking does not
// help.
type GroupsUnreadableError struct {
	path string
	why  error
}

func (g GroupsUnreadableError) Unwrap() error { return &repository.Refusal{Message: g.Error()} }

func (g GroupsUnreadableError) Error() string {
	return fmt.Sprintf("%s on the branch %s can't be read: %v. It lists interrupted applies, so its environment is blocked. Check its history, restore it with a new commit on that branch, and apply again.", g.path, ledger.Branch, g.why)
}

// Read fetches the current record.
func (at StateLocks) Read(ctx context.Context) (record.Groups, error) {
	snap, err := at.client.Ledger.Snapshot(ctx)
	if err != nil {
		return record.Groups{}, err
	}
	return ReadGroupLocks(snap, at.prefix, at.env)
}

// Update changes and pushes the record. It refuses an unreadable result, which could never be
// unlocked.
func (at StateLocks) Update(ctx context.Context, message string, move func(*record.Groups) (changed bool)) error {
	return repository.Pushed(at.client.Ledger.Update(ctx, message, func(snap *ledger.Snapshot) ([]ledger.File, error) {
		groups, err := ReadGroupLocks(snap, at.prefix, at.env)
		if err != nil || !move(&groups) {
			return nil, err
		}
		f := ledger.File{Path: record.GroupsPath(at.prefix, at.env), Content: groups.JSON()}
		if _, err := record.ParseGroups(f.Path, f.Content); err != nil {
			return nil, err
		}
		return []ledger.File{f}, nil
	}))
}

// Locked has, by member, the reason why it is locked.
type Locked map[string]error

// LockedError identifies the lock that blocks a member.
type LockedError struct {
	error

	ID string
}

func (o LockedError) Unwrap() error { return o.error }

// Add locks all members of a group.
func (o Locked) Add(members []string, lockID string, why error) {
	for _, name := range members {
		if o[name] == nil {
			o[name] = LockedError{why, lockID}
		}
	}
}

// Spread locks every declared member if a locked one is no longer declared, because any of them may be that one under a
// new name.
func (o Locked) Spread(declared []string) {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if slices.Contains(declared, name) {
			continue
		}
		var lockID string
		if open, ok := errors.AsType[LockedError](o[name]); ok {
			lockID = open.ID
		}
		o.Add(declared, lockID, repository.Refusef("%v. This commit declares no root %s, and any of its roots could now have that state, so all of them wait", o[name], name))
	}
}

// Of returns the lock on any of the members, or nil.
func (o Locked) Of(members ...string) error {
	for _, name := range members {
		if o[name] != nil {
			return o[name]
		}
	}
	return nil
}
