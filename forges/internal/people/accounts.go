package people

import (
	"errors"
	"iter"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Access implements [forges.Accounts] for a forge that gives permissions by login. It asks by ID only if the login
// is no longer that account's.
func Access(
	who engine.Actor,
	byLogin func(login string) (engine.Actor, forges.Permission, error),
	loginOf func(id int64) (string, error),
) (engine.Actor, forges.Permission, error) {
	found, permission, err := byLogin(who.Login)
	gone := errors.Is(err, forges.ErrNotFound)
	taken := err == nil && found.ID != 0 && found.ID != who.ID
	if who.ID <= 0 || !gone && !taken {
		return found, permission, err
	}
	login, err := loginOf(who.ID)
	if err != nil {
		return engine.Actor{}, forges.NoAccess, err
	}
	return byLogin(login)
}

// pushPages limits how far back a forge's log is read.
const pushPages = 20

// Pushes implements [forges.Pushes] with a function that reads one page of a log, from 1. more is false for the last.
func Pushes(read func(page int) (pushes []forges.Push, more bool, err error)) iter.Seq2[forges.Push, error] {
	return func(yield func(forges.Push, error) bool) {
		for page := 1; page <= pushPages; page++ {
			pushes, more, err := read(page)
			if err != nil {
				yield(forges.Push{}, err)
				return
			}
			for _, push := range pushes {
				if !yield(push, nil) {
					return
				}
			}
			if !more {
				return
			}
		}
	}
}

// Exists reports whether a lookup found its object. ErrNotFound gives false, and any other error is returned.
func Exists(err error) (bool, error) {
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
