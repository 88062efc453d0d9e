package github

import (
	"context"
	"errors"
	"net/http"
	"time"
)

const (
	// tokenLag is how long a new token is waited for in one call.
	tokenLag = 15 * time.Second
	// tokenAge is the age from which a token is used although it has never worked.
	tokenAge = time.Minute
)

var errNewToken = errors.New("GitHub does not accept a new installation token yet")

// awaitToken returns when a new token works. For some seconds GitHub can answer as if it had no access,
// which callers would take for a deleted object or a missing permission.
func (t *appToken) awaitToken(ctx context.Context, token string) error {
	t.mu.Lock()
	if t.newest != token {
		t.newest = token
		t.doubtUntil = time.Now().Add(tokenAge)
	}
	doubted := time.Now().Before(t.doubtUntil)
	t.mu.Unlock()
	if !doubted {
		return nil
	}
	end := time.Now().Add(tokenLag)
	for pause := 50 * time.Millisecond; t.unknown(ctx, token); pause = min(2*pause, time.Second) {
		if time.Now().After(end) {
			return errNewToken
		}
		select {
		case <-ctx.Done():
			return errors.Join(errNewToken, ctx.Err())
		case <-time.After(pause):
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.newest == token {
		t.doubtUntil = time.Time{}
	}
	return nil
}

// unknownToken reports whether GitHub does not know a token yet, by making a request that every installation token may
// make. Other failures are left for the token's real use to report.
func (all *Connections) unknownToken(ctx context.Context, token string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, all.api.String()+"installation/repositories?per_page=1", nil)
	if err != nil {
		return false
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("User-Agent", "chant")
	req.Header.Set("X-GitHub-Api-Version", apiVersion)
	resp, err := all.base.RoundTrip(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusUnauthorized
}
