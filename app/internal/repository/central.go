package repository

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// Server is what only the server knows about a repository. Other hosts have the zero value.
type Server struct {
	Rules central.Set
	// Reloaded returns the current central rules, which differ from Rules after the settings are reloaded. It may be nil.
	Reloaded func() central.Set
	// Key is the secret with which the server seals what it writes to the ledger, so that it can recognise its own commits.
	Key []byte
	// FormerKeys are the keys that the server used while it ran without its database.
	FormerKeys [][]byte
	// Scans stores how far the ledger is trusted.
	Scans Scans
}

// OnServer returns a copy of a client that has the server's central rules and keys.
func OnServer(s *Client, server Server) *Client {
	own := *s
	own.server = server
	return &own
}

// UnderRules returns a copy of a client, for reading only, with other central rules.
func UnderRules(s *Client, rules central.Set) *Client {
	server := s.server
	server.Rules = rules
	return OnServer(s, server)
}

// UnderNewestRules returns a client with the central rules of the server's last reload.
func UnderNewestRules(s *Client) *Client {
	if s.server.Reloaded == nil {
		return s
	}
	return UnderRules(s, s.server.Reloaded())
}

// Central returns the central rules that select the repository.
func Central(s *Client) central.Set {
	if s == nil {
		return nil
	}
	return s.server.Rules
}

// Enforced returns the central rules that are enforced in an environment.
func Enforced(s *Client, env string) []project.CentralRule {
	return Central(s).In(env).Enforced().Requirements()
}

// Unenforceable says why nothing may apply in an environment: the server cannot trust its records, or cannot enforce
// its central rules there. Otherwise the Wait is zero.
func Unenforceable(ctx context.Context, s *Client, snap *ledger.Snapshot, env project.Env) (mergestatus.Wait, error) {
	rules := Enforced(s, env.Name)
	if len(rules) == 0 {
		return s.unclaimable(ctx, snap, env)
	}
	if env.InCI() {
		return mergestatus.WaitForCI(env.Name, rules[0]), nil
	}
	scan, err := ScanLedger(ctx, s, snap)
	if edit, found := scan.EditOf(env.Name); found && err == nil {
		return mergestatus.WaitForEdit(edit, rules[0]), nil
	}
	if err != nil {
		return mergestatus.Wait{}, err
	}
	return s.unclaimable(ctx, snap, env)
}

func (s *Client) unclaimable(ctx context.Context, snap *ledger.Snapshot, env project.Env) (mergestatus.Wait, error) {
	if !IsServer(s) || custody.RoleOf(env) != custody.Applies {
		return mergestatus.Wait{}, nil
	}
	claims, err := snap.Claims()
	if err != nil {
		return mergestatus.Wait{}, err
	}
	edit, found, err := s.doubtfulEdit(ctx, snap, claims, env.Name)
	if !found {
		return mergestatus.Wait{}, err
	}
	return mergestatus.WaitForOthersRecords(env.Name, edit), nil
}

// WriteRule writes the files of a policy, which is the repository's or the server's, into the directory of its check.
func WriteRule(ctx context.Context, s *Client, policy project.Rule, dir string) error {
	files := Central(s).PolicyFiles(policy)
	if files == nil {
		return WritePolicy(ctx, s, policy.Check, dir)
	}
	return WriteCentralPolicy(files, dir)
}

// WriteCentralPolicy writes a central rule's policy from the copy that the server loaded, so that later edits to its
// files change nothing.
func WriteCentralPolicy(files map[string][]byte, dir string) (err error) {
	for name, data := range files {
		to := filepath.Join(dir, central.PolicyDir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, data, 0o644)) //nolint:gosec // the sandbox's user reads it
	}
	return err
}
