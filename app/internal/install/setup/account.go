package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

const suggestedAccount = "chant"

// accountField returns the name that the form shows for chant's new account. A repeated setup suggests none, because the
// account exists already.
func accountField(r *http.Request, v *session) string {
	if r.PostForm.Has("account") || v.Again {
		return field(r, "account")
	}
	return cmp.Or(v.Draft.Forge.Account, suggestedAccount)
}

// createAccount replaces a site administrator's token with that of a new account.
// The suggested name does not apply to any other token.
func (f *Forge) createAccount(ctx context.Context, admin *forgejo.Conn, login string, old Forge) (err error) {
	token := old.Token
	if old.WebURL != f.WebURL || old.Account != login { // otherwise this setup has created the account already
		token, err = admin.CreateAccount(ctx, login)
	}
	if _, rejected := errors.AsType[*forges.Rejected](err); rejected {
		return fmt.Errorf("%w; choose another name, or leave it empty and paste that account's own token", err)
	}
	if _, denied := errors.AsType[*forges.Forbidden](err); denied && login == suggestedAccount {
		return nil
	}
	if err != nil {
		return err
	}
	f.AdminToken = f.Token
	f.Account = login
	f.Token = token
	return nil
}

// asAdmin returns the connection with the administrator's token, if there is one, to see the repositories to which a new
// account has no access yet.
func (f *Forge) asAdmin() Forge {
	admin := *f
	if f.AdminToken != "" {
		admin.Token = f.AdminToken
	}
	return admin
}

// admitAccount gives a new account its repositories, and forgets the administrator's token.
func (f *Forge) admitAccount(ctx context.Context, c *config.Config, done *doneView) error {
	conn, err := dial(f.asAdmin())
	admin, ok := conn.(*forgejo.Conn)
	if err != nil || !ok || f.AdminToken == "" {
		return err
	}
	others, err := f.admitToOwners(ctx, admin, c, done)
	for _, repo := range slices.Concat(f.served(c), others) {
		err = errors.Join(err, admin.AddAdministrator(ctx, repo, f.Account))
	}
	f.AdminToken, f.Account = "", ""
	return err
}

// admitToOwners gives the account a team in each organisation that is served whole. It returns the matches that no team covers.
func (f *Forge) admitToOwners(ctx context.Context, admin *forgejo.Conn, c *config.Config, done *doneView) ([]engine.Repo, error) {
	var uncovered []string
	for _, pattern := range c.Patterns() {
		if pattern.Instance != f.instance() {
			continue
		}
		advice := fmt.Sprintf("make %s an administrator of each repository that you add to %s", f.Account, pattern.FullName())
		if strings.Trim(pattern.Name, "*") == "" {
			err := admin.AddAdministratorTeam(ctx, pattern.Owner, f.Account)
			if err == nil {
				continue
			}
			if !errors.Is(err, forges.ErrNotFound) {
				advice += ", or add it to a team that administers them all (" + err.Error() + ")"
			}
		}
		done.Notes = append(done.Notes, advice)
		uncovered = append(uncovered, pattern.Owner)
	}
	if len(uncovered) == 0 {
		return nil, nil
	}
	repos, err := admin.Installed(ctx)
	return slices.DeleteFunc(repos, func(repo engine.Repo) bool { return !c.OnlyMatches(repo) || !hasName(uncovered, repo.Owner) }), err
}
