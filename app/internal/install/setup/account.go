package setup

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

// createAccount replaces a site administrator's token with that of a new account.
func (f *Forge) createAccount(ctx context.Context, admin *forgejo.Conn, login string, old Forge) (err error) {
	f.AdminToken, f.Account = f.Token, login
	if old.WebURL == f.WebURL && old.Account == login { // this setup has created it already
		f.Token = old.Token
		return nil
	}
	f.Token, err = admin.CreateAccount(ctx, login)
	if _, rejected := errors.AsType[*forges.Rejected](err); rejected {
		return fmt.Errorf("%w; choose another name, or leave it empty and paste that account's own token", err)
	}
	return err
}

// asAdmin sees the repositories to which a new account has no access yet.
func (f *Forge) asAdmin() Forge {
	admin := *f
	if f.AdminToken != "" {
		admin.Token = f.AdminToken
	}
	return admin
}

// admitAccount gives a new account its repositories, and forgets the administrator's token.
func (f *Forge) admitAccount(ctx context.Context, c *config.Config) error {
	conn, err := dial(f.asAdmin())
	admin, ok := conn.(*forgejo.Conn)
	if err != nil || !ok || f.AdminToken == "" {
		return err
	}
	for _, repo := range f.served(c) {
		err = errors.Join(err, admin.AddAdministrator(ctx, repo, f.Account))
	}
	f.AdminToken, f.Account = "", ""
	return err
}
