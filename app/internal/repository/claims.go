package repository

import (
	"context"
	"errors"
	"maps"

	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// IsServer reports whether a client is that of a server, which seals what it writes.
func IsServer(s *Client) bool { return s.server.Key != nil }

// Claim records on the ledger which environments of a branch the server manages, and reverts the changes by others that
// it does not believe; see package custody. envs is empty for a branch that declares none. On other hosts it does
// nothing.
func Claim(ctx context.Context, s *Client, snap *ledger.Snapshot, branch string, envs []project.Env) error {
	if !IsServer(s) {
		return nil
	}
	claim := func(snap *ledger.Snapshot) ([]ledger.File, error) {
		claims, err := snap.Claims()
		if err != nil {
			return nil, err
		}
		roles, err := s.roles(ctx, snap, claims, envs)
		if err != nil {
			return nil, err
		}
		if maps.Equal(roles, claims.Branches[branch]) && !snap.Corrected() {
			return nil, nil
		}
		return []ledger.File{{Path: custody.Path, Content: claims.With(branch, roles, snap.Tip()).JSON()}}, nil
	}
	due, err := claim(snap)
	if err != nil || len(due) == 0 {
		return err
	}
	defer SetSnapshot(s, nil)
	return Pushed(s.Ledger.UpdateFetched(ctx, "Records of the server", claim))
}

// roles returns the server's role in each environment. It leaves out those with records that someone else wrote, until
// an operator accepts them.
func (s *Client) roles(ctx context.Context, snap *ledger.Snapshot, claims custody.Claims, envs []project.Env) (map[string]custody.Role, error) {
	roles := map[string]custody.Role{}
	for _, env := range envs {
		role := custody.RoleOf(env)
		if role == custody.None {
			continue
		}
		_, doubtful, err := s.doubtfulEdit(ctx, snap, claims, env.Name)
		if err != nil {
			return nil, err
		}
		if !doubtful {
			roles[env.Name] = role
		}
	}
	return roles, nil
}

// doubtfulEdit returns the first change that someone else made to the records of an environment before the server
// claimed it. They could have written approvals or approval settings of their own there.
func (s *Client) doubtfulEdit(ctx context.Context, snap *ledger.Snapshot, claims custody.Claims, env string) (edit central.Edit, found bool, _ error) {
	if claims.In(env) != custody.None || snap.Tip() == "" {
		return edit, false, nil
	}
	since, known, err := s.Ledger.AcceptedCommit(ctx)
	if err != nil || !known {
		return edit, false, err
	}
	if released := claims.Released[env]; released != "" && !s.precedes(ctx, released, since) {
		since = released
	}
	commits, err := s.Ledger.Unsealed(ctx, since, snap.Tip())
	if errors.Is(err, git.ErrUnknownRevision) {
		return central.Edit{Commit: snap.Tip(), Path: "its whole history"}, true, nil
	}
	if err != nil {
		return edit, false, err
	}
	for _, c := range commits {
		changes, err := s.Ledger.Changes(ctx, c, func(path string) bool { return custody.Concerns(env, path) })
		if err != nil {
			return edit, false, err
		}
		for _, change := range changes {
			if custody.Doubts(env, change) {
				hasSeal, err := s.Ledger.HasSeal(ctx, c.SHA)
				return central.Edit{Commit: c.SHA, Path: change.Path, Env: env, HasSeal: hasSeal}, true, err
			}
		}
	}
	return edit, false, nil
}

// precedes reports whether a commit of the ledger is not newer than another, or was rewritten since.
func (s *Client) precedes(ctx context.Context, commit, other string) bool {
	if other == "" {
		return false
	}
	newer, err := s.Clone.IsAncestor(ctx, other, commit)
	return err != nil || !newer
}
