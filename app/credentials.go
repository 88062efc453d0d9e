package app

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// configuredCredentials provides the credentials that the settings name. It loads them anew each time, so that it picks
// up a rotated file or a new token.
type configuredCredentials struct {
	config *config.Config
	// inForce returns the settings of the last reload. It is nil for a command.
	inForce func() *config.Config
	// listedAs gives a repository the name that the configuration has for it.
	listedAs func(engine.Repo) (engine.Repo, bool)
	log      *slog.Logger // may be nil
}

// mintTimeout bounds a command that makes credentials.
const mintTimeout = time.Minute

// For implements stage.Credentials, for the default entry. It issues no token.
func (c configuredCredentials) For(ctx context.Context, repo engine.Repo, env string, kind stage.CredentialKind) ([]string, error) {
	listed, _ := c.listedAs(repo)
	return c.withoutTokens(ctx, stage.Access{Repo: listed, Env: env, Kind: kind})
}

func (c configuredCredentials) withoutTokens(ctx context.Context, a stage.Access) ([]string, error) {
	set := c.setOf(a)
	own, err := c.load(ctx, set, a)
	if err != nil {
		return nil, err
	}
	pairs, err := credentials.WithRoles(set, a.Kind, own, "")
	if set.VaultRole+set.GoogleProvider != "" { // plan and apply could otherwise have equal variables
		pairs = append(pairs, "CHANT_PHASE="+string(a.Kind))
	}
	return pairs, err
}

func (c configuredCredentials) setOf(a stage.Access) config.CredentialsSet {
	e, found := entryOf(c.config, a)
	if found && c.inForce != nil {
		e = renewed(c.inForce(), e, a)
	}
	if a.Kind == stage.ForApply {
		return e.Apply
	}
	return e.Plan
}

func entryOf(c *config.Config, a stage.Access) (config.Credentials, bool) {
	for _, e := range c.EntriesOf(a.Repo, a.Env) {
		if e.Name == a.Entry {
			return e, true
		}
	}
	return config.Credentials{}, false
}

// renewed returns a credentials entry as the newer settings have it, because a rotation revokes the keys that a running
// apply began with. It returns own if they lack the entry, or give it other roots, other owners or another pool.
func renewed(newer *config.Config, own config.Credentials, a stage.Access) config.Credentials {
	e, found := entryOf(newer, a)
	if found && newer.Uses(e) && slices.Equal(e.Roots, own.Roots) && slices.Equal(e.Owners, own.Owners) {
		return e
	}
	return own
}

// load returns a set's own variables.
func (c configuredCredentials) load(ctx context.Context, set config.CredentialsSet, a stage.Access) ([]string, error) {
	if written := c.config.MiscasedEnv(a.Repo, a.Env); written != "" && c.log != nil {
		c.log.WarnContext(ctx, "the environment gets no credentials because their entry differs in case; correct credentials[].env", "repo", a.Repo.FullName(), "env", a.Env, "entry", written)
	}
	if len(set.Command) > 0 {
		return mint(ctx, set.Command, "CHANT_REPOSITORY="+a.Repo.FullName(), "CHANT_ENV="+a.Env, "CHANT_PHASE="+string(a.Kind), "CHANT_ROOT="+strings.Join(a.Roots, "\n"))
	}
	return storedPairs(set)
}

func storedPairs(set config.CredentialsSet) ([]string, error) {
	if set.File != "" {
		return readPairs(set.File)
	}
	out := make([]string, 0, len(set.Env))
	for key, secret := range set.Env {
		out = append(out, key+"="+string(secret.Value()))
	}
	sort.Strings(out)
	return out, nil
}

// readPairs reads a file of KEY=VALUE lines.
func readPairs(path string) ([]string, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the credentials file: %w", err)
	}
	return pairs(data, path)
}

// mint runs an operator's own command, which may use the server's environment.
func mint(ctx context.Context, command []string, about ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, mintTimeout)
	defer cancel()
	res, err := exec.Run(ctx, exec.Cmd{Args: command, Env: append(os.Environ(), about...), MaxOutput: 1 << 20}) //nolint:forbidigo // as said above
	if err == nil {
		// Its output may hold what it minted, so it is not quoted.
		if res.ExitCode != 0 {
			err = fmt.Errorf("exit code %d", res.ExitCode)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("minting credentials with %s: %w", command[0], err)
	}
	return pairs(res.Stdout, "the output of "+command[0])
}

// pairs reads .env syntax. An error names the line, never a value.
func pairs(data []byte, from string) ([]string, error) {
	vars, err := declare.ParseDotenv(data)
	if err != nil {
		return nil, fmt.Errorf("%s, %w", from, err)
	}
	var out []string
	for _, v := range vars {
		if config.Reserved(v.Name) {
			return nil, fmt.Errorf("%s, line %d: %s is reserved for chant and its tools; remove it", from, v.Line, v.Name)
		}
		out = append(out, v.Name+"="+v.Value)
	}
	return out, nil
}
