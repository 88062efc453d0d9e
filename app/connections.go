package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/snippet"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/github"
	"github.com/chant-bot/chant/forges/gitlab"
	"github.com/chant-bot/chant/sql/store"
	"github.com/chant-bot/chant/webhooks"
	hooksforgejo "github.com/chant-bot/chant/webhooks/forgejo"
	hooksgithub "github.com/chant-bot/chant/webhooks/github"
	hooksgitlab "github.com/chant-bot/chant/webhooks/gitlab"
)

// connection is one configured forge: the client of its API, and the decoder of its webhooks.
type connection struct {
	instance engine.Instance
	first    bool // the first configured forge of its kind
	shared   bool // chant uses a token, whose account a person may use too
	decoder  webhooks.Decoder
	// reach returns the API client for a repository. forget drops what is cached about an app's installation, and moved
	// drops the cached installation of a repository.
	reach  func(ctx context.Context, repo engine.Repo) (forges.Forge, error)
	forget func(installation int64)
	moved  func(repo engine.Repo)
	me     int64 // our own account, 0 where the forge is to be asked
	token  *rotating
	key    *rotating // of an app
	// installed lists the repositories that chant has access to.
	installed func(ctx context.Context) ([]engine.Repo, error)
}

// connections are the configured forges.
type connections []*connection

// via returns the HTTP transport for a forge's API.
type via func(engine.Instance) http.RoundTripper

// direct is the via that records no metrics.
func direct(engine.Instance) http.RoundTripper { return http.DefaultTransport }

// connect makes the connections. It sends nothing. The error names every one
// that cannot be made.
func connect(c *config.Config, through via) (connections, error) {
	var out connections
	var errs []error
	for _, f := range c.Forges() {
		made, err := connectTo(f, through(f.Instance))
		errs = append(errs, under(f.Key, err))
		out = append(out, made)
	}
	if len(out) == 0 {
		errs = append(errs, errors.New("no forge is configured: set github.appId and github.privateKey, or "+tokenBlock(c).Add()))
	}
	return out, errors.Join(errs...)
}

func connectTo(f config.Connection, network http.RoundTripper) (*connection, error) {
	c := &connection{instance: f.Instance, first: f.First, shared: f.Shared(), me: f.BotID, forget: func(int64) {}, moved: func(engine.Repo) {}}
	c.token = newRotating(f.Token)
	c.key = newRotating(f.PrivateKey)
	if f.Instance.Kind == engine.GitHub {
		return c, c.toGitHub(f, network)
	}
	network = reauthenticating{next: network, token: c.token, refused: func() { c.token.reread() }}
	token, one := string(f.Token.Value()), forges.Forge(nil)
	var err error
	switch f.Instance.Kind {
	case engine.GitLab:
		c.decoder, err = hooksgitlab.New(f.Instance, f.Secrets(), time.Now)
		if err == nil {
			one, err = gitlab.New(gitlab.Config{Instance: f.Instance, APIURL: orUsual(f, "/api/v4/"), Token: token, Transport: network})
		}
	case engine.Forgejo:
		c.decoder = hooksforgejo.New(f.Instance, f.Secrets())
		one, err = forgejo.New(forgejo.Config{Instance: f.Instance, APIURL: orUsual(f, "/api/v1/"), Token: token, Transport: network})
	}
	c.reach = func(context.Context, engine.Repo) (forges.Forge, error) { return one, nil }
	c.installed = func(ctx context.Context) ([]engine.Repo, error) { return one.Installed(ctx) }
	return c, err
}

// toGitHub completes a connection. An app's new private key needs new connections, since they sign with it.
func (c *connection) toGitHub(f config.Connection, network http.RoundTripper) error {
	var all atomic.Pointer[github.Connections]
	settings := github.Config{Instance: f.Instance, APIURL: f.APIURL, AppID: f.AppID, Token: string(f.Token.Value())}
	open := func() error {
		withKey := settings
		withKey.PrivateKey = []byte(c.key.current())
		made, err := github.New(withKey)
		if err == nil {
			all.Store(made)
		}
		return err
	}
	settings.Transport = reauthenticating{next: network, token: c.token, refused: func() {
		c.token.reread()
		if c.key.reread() {
			_ = open() // if the new key is invalid, the caller reports the forge's refusal
		}
	}}
	c.decoder = hooksgithub.New(f.Instance, f.Secrets())
	c.reach = func(ctx context.Context, repo engine.Repo) (forges.Forge, error) { return all.Load().For(ctx, repo) }
	c.installed = func(ctx context.Context) ([]engine.Repo, error) { return all.Load().Installed(ctx) }
	c.forget = func(installation int64) { all.Load().Forget(installation) }
	c.moved = func(repo engine.Repo) { all.Load().Moved(repo) }
	return open()
}

// orUsual returns the configured URL of a forge's API, or else path below its web URL.
func orUsual(f config.Connection, path string) string {
	if f.APIURL != "" {
		return f.APIURL
	}
	return strings.TrimRight(f.WebURL, "/") + path
}

// of returns the connection of a forge instance. It returns store.ErrNotFound for one that is no longer configured.
func (f connections) of(instance engine.Instance) (*connection, error) {
	for _, c := range f {
		if c.instance == instance {
			return c, nil
		}
	}
	return nil, fmt.Errorf("the configuration has no forge %s: %w", instance, store.ErrNotFound)
}

// For finds the connection that may serve a repository.
func (f connections) For(ctx context.Context, repo engine.Repo) (forges.Forge, error) {
	c, err := f.of(repo.Instance)
	if err != nil {
		return nil, err
	}
	return c.reach(ctx, repo)
}

// Forget drops what is cached about an app's installation whose access has changed.
func (f connections) Forget(installation int64) {
	for _, c := range f {
		c.forget(installation)
	}
}

// self returns the ID of chant's own account on a repository's forge.
func (f connections) self(ctx context.Context, repo engine.Repo) (int64, error) {
	c, err := f.of(repo.Instance)
	if err != nil {
		return 0, err
	}
	if c.me != 0 {
		return c.me, nil
	}
	forge, err := c.reach(ctx, repo)
	if err != nil {
		return 0, err
	}
	actor, err := forge.Self(ctx) // the adapter caches the answer
	return actor.ID, err
}

// tokenBlock returns the settings to add so that a partly configured forge has a token, a URL and a webhook secret.
func tokenBlock(c *config.Config) snippet.Block {
	key := "github"
	forge := c.GitHub
	switch {
	case c.Forgejo.WebURL != "" || len(c.Forgejo.WebhookSecrets) > 0:
		key = "forgejo"
		forge = c.Forgejo
	case c.GitLab.WebURL != config.Default().GitLab.WebURL || len(c.GitLab.WebhookSecrets) > 0:
		key = "gitlab"
		forge = c.GitLab
	}
	var file snippet.Server
	fields := []snippet.Field{snippet.Set(key+".token", file.Secret(key+".token"))}
	if forge.WebURL == "" {
		fields = append(fields, snippet.Set(key+".webUrl", snippet.Text("https://FORGE_HOST")))
	}
	if len(forge.WebhookSecrets) == 0 {
		fields = append(fields, snippet.Set(key+".webhookSecrets", snippet.List(file.Secret(key+".webhookSecret"))))
	}
	return file.Block(fields...)
}
