package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/issuing"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// rootCredentials gives each root its entry and its tokens. Grants are in the database, because
// they extend the operator's settings and no push may change them.
type rootCredentials struct {
	credentials

	issuer *issuing.Issuer
	grants store.Settings
}

var _ stage.RootCredentials = rootCredentials{}

// Entries implements stage.RootCredentials.
func (c rootCredentials) Entries(repo engine.Repo, env string) (entries []stage.Entry) {
	listed, _ := c.listedAs(repo)
	for _, e := range c.config.EntriesOf(listed, env) {
		if e.Name != "" {
			entries = append(entries, stage.Entry{Name: e.Name, Roots: e.Roots, Owners: e.Owners})
		}
	}
	return entries
}

// Open implements stage.RootCredentials.
func (c rootCredentials) Open(ctx context.Context, a stage.Access) ([]string, func(), error) {
	a.Repo, _ = c.listedAs(a.Repo)
	set := c.setOf(a)
	pairs, err := c.load(ctx, set, a)
	if err != nil || !set.HasRole() {
		return pairs, func() {}, err
	}
	return c.issuer.Login(ctx, set, a, pairs)
}

// StoredForApply implements stage.RootCredentials.
func (c rootCredentials) StoredForApply(ctx context.Context, a stage.Access) []string {
	a.Repo, _ = c.listedAs(a.Repo)
	if a.Kind = stage.ForApply; len(c.setOf(a).Command) > 0 {
		return nil
	}
	pairs, _ := c.withoutTokens(ctx, a) // the apply reports a failure
	return pairs
}

func grantRow(repo engine.Repo, env string, e stage.Entry, id string) string {
	return fmt.Sprintf("grant %s %s %s %s", repo.Key(), env, e.Name, id)
}

// adoptedID names the row with the roots that existed before an entry.
const adoptedID = "adopted"

// Adopt implements stage.RootCredentials.
func (c rootCredentials) Adopt(ctx context.Context, repo engine.Repo, env string, e stage.Entry, existing func() ([]string, error)) error {
	row := grantRow(repo, env, e, adoptedID)
	if _, err := c.grants.Get(ctx, row); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	ids, err := existing()
	if err != nil {
		return err
	}
	return c.grants.Add(ctx, row, []byte(strings.Join(ids, " ")), time.Now())
}

// Grant implements stage.RootCredentials.
func (c rootCredentials) Grant(ctx context.Context, repo engine.Repo, env string, e stage.Entry, id, by string) error {
	return c.grants.Add(ctx, grantRow(repo, env, e, id), []byte(by), time.Now())
}

// Granted implements stage.RootCredentials.
func (c rootCredentials) Granted(ctx context.Context, repo engine.Repo, env string, e stage.Entry, id string) (bool, error) {
	if _, err := c.grants.Get(ctx, grantRow(repo, env, e, id)); !errors.Is(err, store.ErrNotFound) {
		return err == nil, err
	}
	adopted, err := c.grants.Get(ctx, grantRow(repo, env, e, adoptedID))
	return slices.Contains(strings.Fields(string(adopted)), id), err
}
