package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/issuing"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/sql/store"
)

func newIssuer(c *config.Config, db *store.DB, log *slog.Logger) *issuing.Issuer {
	return &issuing.Issuer{URL: strings.TrimSuffix(c.ExternalURL, "/"), DB: db, Key: setup.Store{DB: db, Config: c}.Key, Log: log}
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
	trust := issuing.AWSTrust(c.ExternalURL, repo, env, entry)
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
	if issuing.FromSetup(c, target) {
		return trust, nil
	}
	return trust + issuing.AWSSettings(settings.Server(src.Path), issuing.EntryOf(target)), nil
}

// AWSIssuerWarning says why AWS cannot trust the server's address, and how to correct it. It is empty if AWS can.
func AWSIssuerWarning(ctx context.Context, src config.ServerSource) (string, error) {
	c, err := setup.Load(ctx, src)
	if err != nil {
		return "", err
	}
	if refusal := issuing.AWS.Refusal(c.ExternalURL); refusal != "" {
		return refusal + "; " + issuing.AddressFix, nil
	}
	return "", nil
}
