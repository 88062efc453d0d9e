// Package signin signs users in with a forge through OAuth, stores their sessions, and asks the forge
// what a user or a token may read.
package signin

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"

	"github.com/chant-bot/chant/app/internal/server/subpath"
	"github.com/chant-bot/chant/sql/store"
)

// Lifetime is how long a session lasts.
const Lifetime = 12 * time.Hour

const (
	sessionCookie = "chant-session"
	// The cookie outlives its session, so that the user can be told that it expired.
	sessionCookieAge = 30 * 24 * time.Hour
	// attemptCookie holds a sign-in in progress, so that any replica can finish it.
	attemptCookie    = "chant-sign-in"
	attemptCookieAge = 10 * time.Minute
)

// Reasons why a request has no user.
var (
	ErrAnonymous    = errors.New("not signed in")
	ErrExpired      = errors.New("the sign-in has expired")
	ErrUnknownForge = errors.New("no sign-in with this forge")
	ErrNoAttempt    = errors.New("the sign-in was not started in this browser, or took too long")
	ErrDenied       = errors.New("the user did not authorize the sign-in")
)

// Service signs users in and out. It must not be copied.
type Service struct {
	Providers   []Provider
	ExternalURL string
	Sessions    store.Sessions
	Now         func() time.Time

	mu sync.Mutex
	// confirmed has when the forge last accepted the token of each session.
	confirmed map[string]time.Time
}

// User is a signed-in user.
type User struct {
	store.Session

	// CSRF is the token that this session's forms must send.
	CSRF string
}

// SentCSRF reports whether a form carries the user's token.
func (u *User) SentCSRF(r *http.Request) bool {
	return subtle.ConstantTimeCompare([]byte(r.PostFormValue("csrf")), []byte(u.CSRF)) == 1
}

// Begin starts a sign-in with the forge at host, and returns the address to send the user to.
// next is the page to return to.
func (s *Service) Begin(w http.ResponseWriter, host, next string) (string, error) {
	p, found := s.provider(host)
	if !found {
		return "", ErrUnknownForge
	}
	state, verifier := rand.Text(), oauth2.GenerateVerifier()
	attempt := url.Values{"forge": {host}, "state": {state}, "verifier": {verifier}, "next": {localPath(next)}}
	s.setCookie(w, attemptCookie, attempt.Encode(), attemptCookieAge)
	return p.oauth.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier)), nil
}

// Finish handles the forge's callback. It starts a session and returns the page to continue at.
func (s *Service) Finish(w http.ResponseWriter, r *http.Request) (next string, err error) {
	attempt, _ := url.ParseQuery(s.cookie(r, attemptCookie))
	answer := r.URL.Query()
	p, found := s.provider(attempt.Get("forge"))
	if !found || answer.Get("state") == "" || subtle.ConstantTimeCompare([]byte(answer.Get("state")), []byte(attempt.Get("state"))) != 1 {
		return "", ErrNoAttempt
	}
	s.setCookie(w, attemptCookie, "", -time.Second)
	switch refusal := answer.Get("error"); refusal {
	case "":
	case "access_denied":
		return "", ErrDenied
	default:
		return "", errors.New(p.Instance.Host + " refused the sign-in: " + refusal)
	}
	who, grant, err := p.identify(r.Context(), answer.Get("code"), attempt.Get("verifier"))
	if err != nil {
		return "", err
	}
	token, now := rand.Text(), s.Now()
	session := store.Session{Instance: p.Instance, Login: who.Login, Account: who.ID, Expires: now.Add(Lifetime)}
	if p.hidesDisabled() {
		session.Grant, err = sealGrant(token, grant)
	}
	if err != nil {
		return "", err
	}
	if err := s.Sessions.Add(r.Context(), derive("session", token), session, now); err != nil {
		return "", err
	}
	s.setCookie(w, sessionCookie, token, sessionCookieAge)
	return localPath(attempt.Get("next")), nil
}

// User returns the user of a request, or ErrAnonymous or ErrExpired.
func (s *Service) User(r *http.Request) (*User, error) {
	token := s.cookie(r, sessionCookie)
	if token == "" {
		return nil, ErrAnonymous
	}
	session, err := s.Sessions.Get(r.Context(), derive("session", token))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	p, configured := s.provider(session.Instance.Host)
	if !configured || !s.Now().Before(session.Expires) {
		return nil, ErrExpired
	}
	if err := s.checkEnabled(r, p, token, session); err != nil {
		return nil, err
	}
	return &User{Session: session, CSRF: derive("csrf", token)}, nil
}

// SignOut ends the session of a request on every replica.
func (s *Service) SignOut(w http.ResponseWriter, r *http.Request) error {
	if err := s.Sessions.Delete(r.Context(), derive("session", s.cookie(r, sessionCookie))); err != nil {
		return err
	}
	s.setCookie(w, sessionCookie, "", -time.Second)
	return nil
}

func (s *Service) provider(host string) (Provider, bool) {
	i := slices.IndexFunc(s.Providers, func(p Provider) bool { return p.Instance.Host == host })
	if i < 0 {
		return Provider{}, false
	}
	return s.Providers[i], true
}

// derive hashes a session's token for one purpose. Neither result reveals the other.
func derive(purpose, token string) string {
	sum := sha256.Sum256([]byte(purpose + ":" + token))
	return hex.EncodeToString(sum[:])
}

func (s *Service) secure() bool { return strings.HasPrefix(s.ExternalURL, "https:") }

// cookieName has the __Host- prefix over HTTPS, which stops other subdomains from setting it. Browsers
// refuse that prefix under a path, where the cookie must not reach the host's other applications.
func (s *Service) cookieName(name string) string {
	switch {
	case !s.secure():
		return name
	case subpath.Of(s.ExternalURL) != "":
		return "__Secure-" + name
	}
	return "__Host-" + name
}

func (s *Service) cookie(r *http.Request, name string) string {
	c, err := r.Cookie(s.cookieName(name))
	if err != nil {
		return ""
	}
	return c.Value
}

func (s *Service) setCookie(w http.ResponseWriter, name, value string, age time.Duration) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // browsers drop a Secure cookie over plain HTTP
		Name: s.cookieName(name), Value: value, Path: cmp.Or(subpath.Of(s.ExternalURL), "/"), MaxAge: int(age.Seconds()),
		HttpOnly: true, Secure: s.secure(), SameSite: http.SameSiteLaxMode,
	})
}

// localPath returns next if it is a page of this server, and else the home page.
// Browsers read a backslash as a slash and drop control characters.
func localPath(next string) string {
	unsafe := func(r rune) bool { return r <= ' ' || r == '\\' }
	if !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") || strings.ContainsFunc(next, unsafe) || len(next) > 1000 {
		return "/"
	}
	return next
}
