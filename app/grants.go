package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/sql/store"
)

func grantRow(repo engine.Repo, env string, e stage.Entry, id string) string {
	return fmt.Sprintf("grant %s %s %s %s", repo.Key(), env, e.Name, id)
}

// adoptedID names the settings row that lists the roots which existed before their credentials entry did.
const adoptedID = "adopted"

// Adopt implements stage.Credentials.
func (c rootCredentials) Adopt(ctx context.Context, repo engine.Repo, env string, e stage.Entry, existing func() ([]string, error)) error {
	row := grantRow(repo, env, e, adoptedID)
	if _, err := store.NewSettings(c.server.db).Get(ctx, row); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	ids, err := existing()
	if err != nil {
		return err
	}
	return store.NewSettings(c.server.db).Add(ctx, row, []byte(strings.Join(ids, " ")), time.Now())
}

// Expire implements stage.Credentials.
func (c rootCredentials) Expire(ctx context.Context, repo engine.Repo, env, projectName, applied string, existing func() ([]string, error)) error {
	settings, row := store.NewSettings(c.server.db), fmt.Sprintf("applied roots %s %s %s", repo.Key(), env, projectName)
	stored, err := settings.Get(ctx, row)
	last, before, _ := strings.Cut(string(stored), " ")
	if !errors.Is(err, store.ErrNotFound) && (err != nil || last >= applied) {
		return err
	}
	ids, err := existing()
	if err != nil {
		return err
	}
	for _, gone := range lists.Without(strings.Fields(before), ids) {
		for _, e := range c.Entries(repo, env) {
			if err := c.Grant(ctx, repo, env, e, gone, ""); err != nil {
				return err
			}
		}
	}
	return settings.Put(ctx, c.server.db.Write, row, []byte(applied+" "+strings.Join(ids, " ")), time.Now())
}

// Grant implements stage.Credentials. An empty by revokes the grant.
func (c rootCredentials) Grant(ctx context.Context, repo engine.Repo, env string, e stage.Entry, id, by string) error {
	return store.NewSettings(c.server.db).Put(ctx, c.server.db.Write, grantRow(repo, env, e, id), []byte(by), time.Now())
}

// Granted implements stage.Credentials.
func (c rootCredentials) Granted(ctx context.Context, repo engine.Repo, env string, e stage.Entry, id string) (bool, error) {
	if by, err := store.NewSettings(c.server.db).Get(ctx, grantRow(repo, env, e, id)); !errors.Is(err, store.ErrNotFound) {
		return len(by) > 0, err
	}
	adopted, err := store.NewSettings(c.server.db).Get(ctx, grantRow(repo, env, e, adoptedID))
	return slices.Contains(strings.Fields(string(adopted)), id), err
}
