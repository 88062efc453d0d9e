package app

import (
	"encoding/base64"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
)

// rotating is a secret of a forge that is read again when the forge refuses it.
type rotating struct {
	secret config.Secret
	// successor is the same secret after a reload. Work that began before the reload reads the successor.
	successor atomic.Pointer[rotating]

	mu    sync.Mutex
	value string
}

func newRotating(secret config.Secret) *rotating {
	return &rotating{secret: secret, value: string(secret.Value())}
}

func (r *rotating) current() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.value
}

// reread reports whether the secret has changed. A file that is missing or empty is probably being replaced,
// so the value stays, and the caller reports the forge's refusal.
func (r *rotating) reread() (changed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	value, err := r.newest().secret.Reread()
	if err != nil || len(value) == 0 || string(value) == r.value {
		return false
	}
	r.value = string(value)
	return true
}

func (r *rotating) newest() *rotating {
	if next := r.successor.Load(); next != nil {
		return next.newest()
	}
	return r
}

// follow lets these connections fall back on the secrets of the ones that replace them.
func (f connections) follow(next connections) {
	for _, c := range f {
		if successor, err := next.of(c.instance); err == nil {
			c.token.successor.Store(successor.token)
			c.key.successor.Store(successor.key)
		}
	}
}

// in puts the current token into credentials of the form "PREFIX TOKEN" or "PREFIX BASE64(USER:TOKEN)", because adapters
// know only the token that the server started with. It returns other credentials unchanged.
func (r *rotating) in(credentials string) string {
	first, at := string(r.secret.Value()), strings.LastIndexByte(credentials, ' ')+1
	if first == "" {
		return credentials
	}
	if credentials[at:] == first {
		return credentials[:at] + r.current()
	}
	basic, err := base64.StdEncoding.DecodeString(credentials[at:])
	if user, password, _ := strings.Cut(string(basic), ":"); err == nil && password == first {
		return credentials[:at] + base64.StdEncoding.EncodeToString([]byte(user+":"+r.current()))
	}
	return credentials
}

// reauthenticating sends API requests with the current token, and repeats one whose token has been replaced.
type reauthenticating struct {
	next  http.RoundTripper
	token *rotating
	// refused reads the secrets again.
	refused func()
}

// RoundTrip implements http.RoundTripper.
func (t reauthenticating) RoundTrip(req *http.Request) (*http.Response, error) {
	given := req.Header.Get("Authorization")
	if given == "" {
		return t.next.RoundTrip(req)
	}
	sent := t.token.in(given)
	resp, err := t.next.RoundTrip(withAuthorization(req, sent))
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		return resp, err
	}
	t.refused()
	renewed := t.token.in(given)
	if renewed == sent || req.GetBody == nil && req.Body != nil && req.Body != http.NoBody {
		return resp, nil
	}
	resp.Body.Close()
	again := withAuthorization(req, renewed)
	if req.GetBody != nil {
		again.Body, err = req.GetBody()
		if err != nil {
			return nil, err
		}
	}
	return t.next.RoundTrip(again)
}

func withAuthorization(req *http.Request, value string) *http.Request {
	req = req.Clone(req.Context())
	req.Header.Set("Authorization", value)
	return req
}

// tokenOf returns the token of a repository's forge. It is empty for an app.
func (f connections) tokenOf(repo engine.Repo) *rotating {
	if c, err := f.of(repo.Instance); err == nil && c.token != nil {
		return c.token
	}
	return new(rotating)
}
