// Package forgejo implements forges.Forge for Forgejo (11 and later) and Gitea (1.22 and later) with Gitea's client
// library. It converts responses to chant's types and refusals to the errors of package forges. It decides nothing, and
// never retries a write.
//
// Both servers address a repository by its owner and name, which can change. A write uses only a name that a response
// tied to the repository's ID within the last few seconds. A read trusts a name for a minute.
//
// The differences between the two servers are in family.go.
//
// The adapter accepts the responses of either server and never asks for a version, because Forgejo reports
// two. Forgejo's own SDK was not available as a Go module.
package forgejo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/transport"
)

const (
	// maxBody bounds one answer; a page of fifty pull requests, which hold two
	// repositories each, is under 1 MiB.
	maxBody        = 32 << 20
	defaultTimeout = 30 * time.Second
	// apiPath is where the client library puts every request.
	apiPath = "/api/v1/"
)

// Config has the server's address and the token. The token needs the scopes write:repository, write:issue, read:user
// and read:organization. Its account must be an administrator of each repository, because only administrators may read
// other users' permissions.
type Config struct {
	Instance engine.Instance
	// APIURL is the base of the REST API and ends in /api/v1/. Empty means
	// https://HOST/api/v1/.
	APIURL string
	Token  string

	// Timeout of one request; 0 means 30 seconds.
	Timeout time.Duration
	// Transport reaches the network; nil means http.DefaultTransport.
	Transport http.RoundTripper
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Conn is the connection of one token. Safe for concurrent use.
type Conn struct {
	config Config
	root   *url.URL // of the instance's pages, without a trailing slash
	http   *http.Client

	mu    sync.Mutex
	self  engine.Actor
	names map[int64]named   // by repository id
	known map[authored]bool // authors known to have a merged pull request
}

// Callers ask for the optional interfaces at run time, so only this list notices a missing method.
var (
	_ forges.Forge            = (*Conn)(nil)
	_ forges.Protector        = (*Conn)(nil)
	_ forges.RequiredStatuses = (*Conn)(nil)
	_ forges.Reviewers        = (*Conn)(nil)
)

// New checks the configuration. It sends nothing.
func New(c Config) (*Conn, error) {
	if c.Instance.Kind != engine.Forgejo || c.Instance.Host == "" {
		return nil, fmt.Errorf("forgejo: instance %q is not Forgejo", c.Instance)
	}
	if c.Token == "" {
		return nil, errors.New("forgejo: give a token with the scopes write:repository, write:issue, read:user and read:organization")
	}
	root, err := rootURL(c)
	if err != nil {
		return nil, err
	}
	if c.Timeout == 0 {
		c.Timeout = defaultTimeout
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Transport == nil {
		c.Transport = http.DefaultTransport
	}
	// No conditional reads: neither server gives its answers an ETag.
	tr := transport.Authenticate(transport.Bound(c.Transport, maxBody), root, func(context.Context) (string, error) {
		return "token " + c.Token, nil
	})
	return &Conn{
		config: c, root: root, names: map[int64]named{}, known: map[authored]bool{},
		http: &http.Client{
			Transport: transport.RateLimits(tr, c.Now), CheckRedirect: transport.CheckRedirect, Timeout: c.Timeout,
		},
	}, nil
}

// rootURL is the address the client library adds /api/v1 to.
func rootURL(c Config) (*url.URL, error) {
	text := c.APIURL
	if text == "" {
		text = "https://" + c.Instance.Host + apiPath
	}
	u, err := transport.Root(text, apiPath)
	if err != nil {
		return nil, fmt.Errorf("forgejo: %w", err)
	}
	return u, nil
}

// Instance is the server this connection reaches.
func (c *Conn) Instance() engine.Instance { return c.config.Instance }

// For returns the connection itself, because one token serves every repository that it can see.
func (c *Conn) For(_ context.Context, repo engine.Repo) (forges.Forge, error) {
	return c, c.mine(repo)
}

func (c *Conn) mine(repo engine.Repo) error {
	if repo.Instance != c.config.Instance {
		return fmt.Errorf("forgejo: %s is not on %s", repo.Key(), c.config.Instance)
	}
	return nil
}

// sdk returns a client for one call, because the library keeps the context in the client. It sets no server version, so
// the library neither asks for one nor refuses a call for it.
func (c *Conn) sdk(ctx context.Context) (*gitea.Client, error) {
	client, err := gitea.NewClient(c.root.String(),
		gitea.SetHTTPClient(c.http), gitea.SetContext(ctx), gitea.SetGiteaVersion(""), gitea.SetUserAgent("chant"))
	if err != nil {
		return nil, fmt.Errorf("forgejo: %w", err)
	}
	return client, nil
}
