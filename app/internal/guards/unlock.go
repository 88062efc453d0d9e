package guards

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// UnlockedGroup describes a released lock.
type UnlockedGroup struct {
	Env, Project string
	Group        record.OpenGroup
}

// UnlockGroup releases a lock and invalidates its journal or unpushed state. The user asserts that the
// current states are correct. It returns *lease.Held if the environment is busy, and a Refusal for
// an unknown ID.
func UnlockGroup(ctx context.Context, st *stage.Stage, client *repository.Client, lockID, by, url string) (UnlockedGroup, error) {
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return UnlockedGroup{}, err
	}
	found, ok, err := findLock(snap, "", "", lockID)
	if err != nil {
		return UnlockedGroup{}, err
	}
	if !ok {
		return UnlockedGroup{}, noSuchLock(lockID)
	}
	err = st.WithLease(ctx, client, found.Env, found.Project, func(*lease.Lease) error {
		was := false
		err := StateLocksOf(st, client, found.Project, found.Env).Update(ctx, "Group unlocked", func(groups *record.Groups) bool {
			was = groups.Release(lockID, by, gate.Timestamp(st.Now()), url)
			return was
		})
		if err == nil && !was {
			err = noSuchLock(lockID) // it was released meanwhile
		}
		return err
	})
	return found, err
}

func noSuchLock(lockID string) error {
	return repository.Refusef("no lock with ID %s; it was recovered automatically or already unlocked", lockID)
}

// findLock searches all environments of a workspace project, and of the projects nested in it. An unreadable record is
// an error only if no other has the lock.
func findLock(snap *ledger.Snapshot, prefix, projectName, lockID string) (UnlockedGroup, bool, error) {
	files, err := snap.List(prefix + record.GroupsDir)
	if err != nil {
		return UnlockedGroup{}, false, err
	}
	var unreadable error // returned only if no other record has the lock
	for _, file := range files {
		groups, _, err := groupsIn(snap, prefix+record.GroupsDir+strings.TrimSuffix(file, "/"))
		if _, is := errors.AsType[GroupsUnreadableError](err); is {
			unreadable = cmp.Or(unreadable, err)
			continue
		}
		if err != nil {
			return UnlockedGroup{}, false, err
		}
		for _, o := range groups.Open {
			if o.ID == lockID {
				return UnlockedGroup{Env: groups.Env, Project: projectName, Group: o}, true, nil
			}
		}
	}
	dirs, err := snap.List(prefix + "_members")
	if err != nil {
		return UnlockedGroup{}, false, err
	}
	for _, dir := range dirs {
		name, isDir := strings.CutSuffix(dir, "/")
		if !isDir {
			continue
		}
		found, ok, err := findLock(snap, prefix+"_members/"+dir, strings.TrimPrefix(projectName+"/"+name, "/"), lockID)
		if _, is := errors.AsType[GroupsUnreadableError](err); is {
			unreadable = cmp.Or(unreadable, err)
			continue
		}
		if ok || err != nil {
			return found, ok, err
		}
	}
	return UnlockedGroup{}, false, unreadable
}
