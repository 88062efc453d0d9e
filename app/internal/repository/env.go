package repository

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// AppliedByHand returns another writer's record of the last apply, if the server ignores that record.
func AppliedByHand(snap *ledger.Snapshot, prefix, name string) ([]byte, error) {
	return snap.Disbelieved(record.GreenApplyPath(prefix, name))
}

// ReadEnv returns the records of an environment's roots. prefix is the workspace project's directory on the ledger.
func ReadEnv(snap *ledger.Snapshot, prefix, name string) (rootstate.Env, error) {
	env, err := ReadDeployed(snap, prefix, name)
	attempt, attemptErr := read(snap, record.AttemptPath(prefix, name), record.ParseAttempt)
	held, holdsErr := ReadHolds(snap, prefix, name)
	states, statesErr := ReadStates(snap, prefix, name)
	if err := errors.Join(err, attemptErr, holdsErr, statesErr); err != nil {
		return rootstate.Env{}, err
	}
	if attempt != nil && attempt.Void {
		attempt = nil
	}
	env.Attempt, env.Holds, env.States = attempt, held.Holds, states.States
	return env, nil
}

// ReadHolds is ReadEnv with only the holds: the records that stop roots, such as freezes. A freeze thus works while
// another record is invalid. A workspace project also inherits a freeze of the whole environment from before it was
// added.
func ReadHolds(snap *ledger.Snapshot, prefix, name string) (rootstate.Env, error) {
	holds, err := read(snap, record.HoldsPath(prefix, name), record.ParseHolds)
	env := rootstate.Env{Name: name, Holds: *cmp.Or(holds, &record.Holds{Env: name})}
	if err != nil || prefix == "" {
		return env, err
	}
	top, err := ReadHolds(snap, "", name)
	env.Holds.ShareFreeze(top.Holds)
	return env, err
}

// ReadStates is ReadEnv with the states only.
func ReadStates(snap *ledger.Snapshot, prefix, name string) (rootstate.Env, error) {
	states, err := read(snap, record.StatesPath(prefix, name), record.ParseStates)
	return rootstate.Env{Name: name, States: *cmp.Or(states, &record.States{Env: name})}, err
}

// ReadDeployed is ReadEnv with the deployed commits only. No other record has to be valid for it.
func ReadDeployed(snap *ledger.Snapshot, prefix, name string) (rootstate.Env, error) {
	applied, err := read(snap, record.GreenApplyPath(prefix, name), record.ParseApply)
	if applied != nil && applied.Void {
		applied = nil
	}
	env := rootstate.Env{Name: name, Applied: applied}
	if err == nil && applied == nil {
		env.First, err = read(snap, record.BasePath(prefix, name), record.ParseFirstRoots)
	}
	if err != nil {
		return rootstate.Env{}, err
	}
	return env, nil
}

// EnvOf is ReadEnv on the ledger as the stage first read it.
func EnvOf(ctx context.Context, client *Client, projectName, name string) (rootstate.Env, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return rootstate.Env{}, err
	}
	return ReadEnv(snap, project.LedgerPrefix(projectName), name)
}

// EnvEdit changes the records of an environment, and may return other files to store with them. It runs
// again if another writer was first.
type EnvEdit func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error)

// EnvUpdate returns a ledger update that stores the records which an edit changes.
func EnvUpdate(prefix, name string, edit EnvEdit) ledger.Decide {
	return update(ReadEnv, prefix, name, edit)
}

func update(read func(*ledger.Snapshot, string, string) (rootstate.Env, error), prefix, name string, edit EnvEdit) ledger.Decide {
	return func(snap *ledger.Snapshot) ([]ledger.File, error) {
		env, err := read(snap, prefix, name)
		if err != nil {
			return nil, err
		}
		before := encodeEnv(prefix, env)
		void := voided(prefix, env)
		files, err := edit(snap, &env)
		if err != nil {
			return nil, err
		}
		after := void
		maps.Copy(after, encodeEnv(prefix, env))
		for _, file := range slices.Sorted(maps.Keys(after)) {
			if !bytes.Equal(before[file], after[file]) {
				files = append(files, ledger.File{Path: file, Content: after[file]})
			}
		}
		return files, nil
	}
}

// EditHolds stores an edit that needs only the records that stop roots, such as freezes.
func EditHolds(ctx context.Context, client *Client, message, prefix, name string, edit func(*rootstate.Env)) error {
	defer SetSnapshot(client, nil)
	return Pushed(client.Ledger.Update(ctx, message, update(ReadHolds, prefix, name, func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		edit(env)
		return nil, nil
	})))
}

// encodeEnv returns an environment's files by path.
func encodeEnv(prefix string, env rootstate.Env) map[string][]byte {
	files := map[string][]byte{record.HoldsPath(prefix, env.Name): env.Holds.JSON(), record.StatesPath(prefix, env.Name): env.States.JSON()}
	if env.Applied != nil {
		files[record.GreenApplyPath(prefix, env.Name)] = env.Applied.JSON()
	}
	if env.First != nil {
		files[record.BasePath(prefix, env.Name)] = env.First.JSON()
	}
	if env.Attempt != nil {
		files[record.AttemptPath(prefix, env.Name)] = env.Attempt.JSON()
	}
	return files
}

// voided returns the contents that mark an environment's last apply and attempt as removed, because the ledger never
// deletes a file.
func voided(prefix string, env rootstate.Env) map[string][]byte {
	files := map[string][]byte{}
	if env.Applied != nil {
		applied := *env.Applied
		applied.Void = true
		files[record.GreenApplyPath(prefix, env.Name)] = applied.JSON()
	}
	if env.Attempt != nil {
		attempt := *env.Attempt
		attempt.Void = true
		files[record.AttemptPath(prefix, env.Name)] = attempt.JSON()
	}
	return files
}

// DeployedEnvs returns the environments in which a root has applied a commit, declared or not.
func DeployedEnvs(snap *ledger.Snapshot, prefix string) (names []string, _ error) {
	files, err := snap.List(path.Dir(record.GreenApplyPath(prefix, "env")))
	for _, file := range files {
		name, _ := url.PathUnescape(strings.TrimSuffix(file, ".json"))
		deployed := path.Base(record.GreenApplyPath(prefix, name)) == file
		if first := strings.TrimSuffix(name, ".base"); !deployed && path.Base(record.BasePath(prefix, first)) == file {
			env, err := ReadDeployed(snap, prefix, first)
			if err != nil {
				return nil, err
			}
			name, deployed = first, env.HasDeployed()
		}
		if deployed && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, err
}
