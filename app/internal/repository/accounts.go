package repository

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// AccessOf returns an account's current login and permission. A deleted account has neither.
func AccessOf(ctx context.Context, forge forges.Forge, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	if who.Login == "" {
		permission, err := PermissionOf(ctx, forge, repo, who.Login)
		return who, permission, err
	}
	now, permission, err := forge.Access(ctx, repo, who)
	if errors.Is(err, forges.ErrNotFound) {
		return engine.Actor{ID: who.ID}, forges.NoAccess, nil
	}
	if err != nil {
		return who, forges.NoAccess, err
	}
	return now, permission, nil
}

// AccountOf returns an account as the ledger names it.
func AccountOf(s *Client, who engine.Actor) record.Account {
	return record.Account{ID: who.ID, Name: s.Repo.Instance.Principal(who.Login)}
}

func readAccounts(snap *ledger.Snapshot) (record.Accounts, error) {
	data, _, err := snap.Read(record.AccountsPath)
	return record.ParseAccounts(data), err
}

// knownAccounts reads the ledger as last fetched, which is at least as new as any snapshot in use.
func (s *Client) knownAccounts(ctx context.Context) (record.Accounts, error) {
	if s == nil || s.Ledger == nil {
		return nil, nil
	}
	snap, err := s.Ledger.Offline(ctx)
	if err != nil {
		return nil, err
	}
	return readAccounts(snap)
}

// WithOtherNames returns some principals, followed by the other names that their accounts have had.
func WithOtherNames(ctx context.Context, s *Client, names []string) ([]string, error) {
	known, err := s.knownAccounts(ctx)
	return known.WithOtherNames(names), err
}

// FindAccounts adds to the list found the forge accounts of those authors that neither that list nor the ledger has yet.
func FindAccounts(ctx context.Context, s *Client, found record.Accounts, authors []string) (record.Accounts, error) {
	if s.Forge == nil {
		return found, nil
	}
	known, err := s.knownAccounts(ctx)
	if err != nil {
		return nil, err
	}
	for _, author := range authors {
		login, ours := s.Repo.Instance.Login(author)
		if !ours || found.HasName(author) || known.HasName(author) {
			continue
		}
		who, _, err := AccessOf(ctx, s.Forge, s.Repo, engine.Actor{Login: login})
		if _, refused := errors.AsType[*forges.Forbidden](err); err != nil && !refused { // a job's token may not ask
			return nil, err
		}
		found = append(found, record.Account{ID: who.ID, Name: author})
	}
	return found, nil
}

// AccountFiles returns the ledger lines that store the accounts which the ledger does not have yet.
func AccountFiles(snap *ledger.Snapshot, accounts ...record.Account) ([]ledger.File, error) {
	known, err := readAccounts(snap)
	if err != nil {
		return nil, err
	}
	var files []ledger.File
	for _, account := range accounts {
		if account.ID > 0 && !slices.Contains(known, account) {
			known = append(known, account)
			files = append(files, ledger.File{Path: record.AccountsPath, Content: account.Line(), Append: true})
		}
	}
	return files, nil
}

// NoteRename stores the new name of an author's account. Call it before checking that user's approval, so that renaming
// does not let an author approve.
func NoteRename(ctx context.Context, s *Client, who engine.Actor) error {
	account := AccountOf(s, who)
	known, err := s.knownAccounts(ctx)
	if err != nil || !known.Renamed(account) {
		return err
	}
	return Pushed(s.Ledger.Update(ctx, "Renamed account", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return AccountFiles(snap, account)
	}))
}

// ServerRole returns what a server does in an environment, as far as the fetched ledger says.
func ServerRole(ctx context.Context, s *Client, env string) (custody.Role, error) {
	snap, err := s.Ledger.Offline(ctx)
	if err != nil {
		return custody.None, err
	}
	claims, err := snap.Claims()
	return claims.In(env), err
}
