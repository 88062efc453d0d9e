package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine/snippet"
	"github.com/chant-bot/chant/sql/store"
)

func newIssuer(c *config.Config, db *store.DB, log *slog.Logger) *credentials.Issuer {
	return &credentials.Issuer{URL: strings.TrimSuffix(c.ExternalURL, "/"), DB: db, Key: setup.Store{DB: db, Config: c}.Key, Log: log}
}

// RotateKeys changes the key that signs the tokens of runs. With revoke, no earlier key stays valid.
func RotateKeys(ctx context.Context, src config.ServerSource, revoke bool) error {
	c, err := setup.Load(ctx, src)
	if err != nil {
		return err
	}
	db, err := openExisting(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(newIssuer(c, db, nil).Rotate(ctx, revoke), db.Close())
}

// AWSTrust returns the Terraform for the AWS roles of a credentials entry. Empty arguments are the
// only repository, the default environment and its default entry.
func AWSTrust(ctx context.Context, src config.ServerSource, repository, env, entry string) (string, error) {
	c, err := setup.Load(ctx, src)
	if err != nil {
		return "", err
	}
	if named := c.NamedRepositories(); repository == "" && len(named) == 1 {
		repository = named[0]
	}
	repo, err := c.Named(repository)
	if err != nil || !c.Allows(repo) {
		return "", fmt.Errorf("--repository must be one of: %s", strings.Join(c.Repositories, ", "))
	}
	if env = cmp.Or(env, c.DefaultEnv); strings.ContainsAny(env+entry, "*?: ") {
		return "", errors.New("--env and --entry take one name each, without wildcards")
	}
	trust := credentials.AWSTrust(c.ExternalURL, repo, env, entry)
	target := config.Credentials{Repository: repository, Env: env, Name: entry}
	if entry != "" {
		target.Roots = []string{"ROOT"}
		target.Owners = []string{repo.Instance.Principal("LOGIN")}
	}
	for _, e := range c.EntriesOf(repo, env) {
		if e.Name == entry {
			target = e
		}
	}
	if credentials.FromSetup(c, target) {
		return trust, nil
	}
	return trust + credentials.AWSSettings(snippet.Server(src.Path), credentials.EntryOf(target)), nil
}

// AWSIssuerWarning says why AWS cannot trust the server's address, and how to correct it. It is empty if AWS can.
func AWSIssuerWarning(ctx context.Context, src config.ServerSource) (string, error) {
	c, err := setup.Load(ctx, src)
	if err != nil {
		return "", err
	}
	if refusal := credentials.AWS.Refusal(c.ExternalURL); refusal != "" {
		return refusal + "; " + credentials.AddressFix, nil
	}
	return "", nil
}
