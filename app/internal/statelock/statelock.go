// Package statelock locks roots, on the ledger, whose newest state exists on only one machine.
package statelock

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Locks is where the open groups of one environment stand on a ledger.
type Locks struct {
	st          *stage.Stage
	site        *repository.Site
	prefix, env string
}

func For(st *stage.Stage, site *repository.Site, member, env string) Locks {
	return Locks{st, site, project.LedgerPrefix(member), env}
}

// ReadGroups reads which groups of an env did not end.
func ReadGroups(snap *ledger.Snapshot, prefix, env string) (record.Groups, error) {
	groups, found, err := groupsIn(snap, record.GroupsPath(prefix, env))
	if err == nil && !found {
		groups.Env = env
	}
	return groups, err
}

// groupsIn reads one record.
func groupsIn(snap *ledger.Snapshot, path string) (groups record.Groups, found bool, err error) {
	data, found, err := snap.Read(path)
	_, unfit := errors.AsType[*git.UnfitError](err)
	if err != nil && !unfit || !found && !unfit {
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

// GroupsUnreadableError is a record of open groups that says nothing for certain, until it is
// as it was before. No unlock helps.
type GroupsUnreadableError struct {
	path string
	why  error
}

func (g GroupsUnreadableError) Unwrap() error { return &failure.Refusal{Message: g.Error()} }

func (g GroupsUnreadableError) Error() string {
	return fmt.Sprintf("%s on the branch %s can't be read: %v. It lists interrupted applies, so its environment is blocked. Check its history, restore it with a new commit on that branch, and apply again.", g.path, ledger.Branch, g.why)
}

// Read is the record as the remote has it now.
func (at Locks) Read(ctx context.Context) (record.Groups, error) {
	snap, err := at.site.Ledger.Snapshot(ctx)
	if err != nil {
		return record.Groups{}, err
	}
	return ReadGroups(snap, at.prefix, at.env)
}

// Update makes a move of the record. It returns when the remote has it. What could not be
// read again is not written: nobody could take it away.
func (at Locks) Update(ctx context.Context, message string, move func(*record.Groups) (changed bool)) error {
	return repository.Pushed(at.site.Ledger.Update(ctx, message, func(snap *ledger.Snapshot) ([]ledger.File, error) {
		groups, err := ReadGroups(snap, at.prefix, at.env)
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

// Locked are why members can't be planned or applied: an apply of a group that they
// are in did not give them their states, and nothing here can end it.
type Locked map[string]error

// LockedError is the reason, typed: the mark is what has to go before.
type LockedError struct {
	error

	ID string
}

func (o LockedError) Unwrap() error { return o.error }

// Add has all members of a group wait.
func (o Locked) Add(members []string, mark string, why error) {
	for _, name := range members {
		if o[name] == nil {
			o[name] = LockedError{why, mark}
		}
	}
}

// Spread has everything that is declared wait where one that waits is not declared any
// more: renamed, it would be planned by another name from the state that lacks what its
// group made.
func (o Locked) Spread(declared []string) {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if slices.Contains(declared, name) {
			continue
		}
		var mark string
		if open, ok := errors.AsType[LockedError](o[name]); ok {
			mark = open.ID
		}
		o.Add(declared, mark, failure.Refusef("%v. This commit declares no root %s, and any of its roots could now have that state, so all of them wait", o[name], name))
	}
}

// Of is why one of the members waits, nil when none does.
func (o Locked) Of(members ...string) error {
	for _, name := range members {
		if o[name] != nil {
			return o[name]
		}
	}
	return nil
}
