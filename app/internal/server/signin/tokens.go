package signin

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/transport"
)

// Reasons why a token is not accepted.
var (
	ErrWhichForge = errors.New("the token's forge is not named")
	ErrBadToken   = errors.New("the forge does not accept the token")
	ErrScope      = errors.New("the token lacks the scope to read repositories")
)

const (
	maxTokenLength = 4096
	maxTokens      = 4096
	maxTokenGrants = 1 << 16
)

// Tokens asks a forge, with a caller's own token, what that token may read. An account's permission
// would not do: a token can have less, or no account.
type Tokens struct {
	forges []config.Connection
	now    func() time.Time

	// The caches are separate, so that invalid tokens cannot evict permissions.
	checked *lru.Cache[tokenHash, checkedToken]
	grants  *lru.Cache[tokenGrant, answer]
}

type tokenHash [sha256.Size]byte

type tokenGrant struct {
	hash    tokenHash
	repoKey string
}

type checkedToken struct {
	// network remembers the token's rate limit.
	network http.RoundTripper
	refusal error
	at      time.Time
}

// NewTokens checks the tokens of the given forges.
func NewTokens(connections []config.Connection, now func() time.Time) *Tokens {
	checked, _ := lru.New[tokenHash, checkedToken](maxTokens) // fails only without a size
	grants, _ := lru.New[tokenGrant, answer](maxTokenGrants)
	return &Tokens{forges: connections, now: now, checked: checked, grants: grants}
}

// Serves reports whether a forge has this host.
func (t *Tokens) Serves(host string) bool { return t.indexOf(host) >= 0 }

func (t *Tokens) indexOf(host string) int {
	return slices.IndexFunc(t.forges, func(f config.Connection) bool { return strings.EqualFold(f.Instance.Host, host) })
}

// Token is a token that its forge has accepted. It lives for one request.
type Token struct {
	tokens *Tokens
	hash   tokenHash
	client tokenClient
}

// Check sends a token to the forge at host, and to no other. The host may be empty if there is only one forge.
func (t *Tokens) Check(ctx context.Context, host, secret string) (*Token, error) {
	i := t.indexOf(host)
	if host == "" && len(t.forges) == 1 {
		i = 0
	}
	if i < 0 {
		return nil, ErrWhichForge
	}
	if secret == "" || len(secret) > maxTokenLength || strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, ErrBadToken
	}
	forge := t.forges[i]
	hash := tokenHash(sha256.Sum256([]byte(forge.Instance.String() + " " + secret)))
	known, found := t.checked.Get(hash)
	if !found {
		known.network = transport.RateLimits(http.DefaultTransport, t.now)
		t.checked.Add(hash, known)
	}
	client := newTokenClient(forge, known.network, secret)
	if now := t.now(); now.Sub(known.at) >= PermissionAge {
		err := client.check(ctx)
		if err != nil && !errors.Is(err, ErrBadToken) && !errors.Is(err, ErrScope) {
			return nil, err
		}
		known.refusal = err
		known.at = now
		t.checked.Add(hash, known)
	}
	if known.refusal != nil {
		return nil, known.refusal
	}
	return &Token{tokens: t, hash: hash, client: client}, nil
}

// Permission returns Read or NoAccess, at most PermissionAge old. A token has no access on another forge.
func (t *Token) Permission(ctx context.Context, repo engine.Repo) (forges.Permission, error) {
	if repo.Instance != t.client.instance {
		return forges.NoAccess, nil
	}
	key := tokenGrant{t.hash, repo.Key()}
	now := t.tokens.now()
	if cached, found := t.tokens.grants.Get(key); found && now.Sub(cached.at) < PermissionAge {
		return cached.permission, nil
	}
	reads, err := t.client.reads(ctx, repo.ID)
	if err != nil && !errors.Is(err, errHidden) {
		return forges.NoAccess, err
	}
	permission := forges.NoAccess
	if reads {
		permission = forges.Read
	}
	t.tokens.grants.Add(key, answer{permission: permission, at: now})
	return permission, nil
}
