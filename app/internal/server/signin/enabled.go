package signin

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"time"

	"golang.org/x/oauth2"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/sql/store"
)

// hidesDisabled reports whether a disabled account keeps its permission in the forge's answers to chant. Only the
// user's own token then shows that the account is disabled.
func (p Provider) hidesDisabled() bool {
	selfHostedGitHub := p.Instance.Kind == engine.GitHub && p.Instance.Host != "github.com"
	return p.Instance.Kind == engine.Forgejo || selfHostedGitHub
}

// checkEnabled ends a session whose account can no longer sign in. It asks the forge before every press of a button.
func (s *Service) checkEnabled(r *http.Request, p Provider, cookie string, session store.Session) error {
	hash := derive("session", cookie)
	if session.Grant == "" || r.Method != http.MethodPost && s.justConfirmed(hash) {
		return nil
	}
	stored, err := openGrant(cookie, session.Grant)
	if err != nil {
		return ErrExpired
	}
	current, err := p.confirm(r.Context(), stored)
	if errors.Is(err, errRefused) {
		return errors.Join(ErrExpired, s.Sessions.Delete(r.Context(), hash))
	}
	if err != nil {
		return err
	}
	s.noteConfirmed(hash)
	if current.AccessToken == stored.AccessToken {
		return nil
	}
	grant, err := sealGrant(cookie, current)
	if err != nil {
		return err
	}
	return s.Sessions.SetGrant(r.Context(), hash, grant)
}

func (s *Service) justConfirmed(hash string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Now().Sub(s.confirmed[hash]) < PermissionAge
}

func (s *Service) noteConfirmed(hash string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	if s.confirmed == nil {
		s.confirmed = map[string]time.Time{}
	}
	maps.DeleteFunc(s.confirmed, func(_ string, at time.Time) bool { return now.Sub(at) >= PermissionAge })
	s.confirmed[hash] = now
}

const grantPurpose = "oauth grant"

// sealGrant encrypts a token with the session's cookie, which the database does not have.
func sealGrant(cookie string, token *oauth2.Token) (string, error) {
	key, keyErr := sealed.ParseKey([]byte(derive(grantPurpose, cookie)))
	plain, err := json.Marshal(token) //nolint:gosec // it is encrypted below
	if err := errors.Join(keyErr, err); err != nil {
		return "", err
	}
	data, err := key.Seal(grantPurpose, plain)
	return base64.StdEncoding.EncodeToString(data), err
}

func openGrant(cookie, grant string) (*oauth2.Token, error) {
	key, keyErr := sealed.ParseKey([]byte(derive(grantPurpose, cookie)))
	data, err := base64.StdEncoding.DecodeString(grant)
	if err := errors.Join(keyErr, err); err != nil {
		return nil, err
	}
	plain, err := key.Open(grantPurpose, data)
	if err != nil {
		return nil, err
	}
	var token oauth2.Token
	return &token, json.Unmarshal(plain, &token)
}
