// Package credentials issues the short-lived tokens that the server gives to a step: OpenID Connect
// tokens for clouds, and forge tokens for private modules.
package credentials

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/sql/store"
)

// Issuer signs the tokens of runs. It reads its keys for every use, so replicas see a rotation at once.
type Issuer struct {
	URL string // without a trailing slash
	DB  *store.DB
	// Key encrypts the stored signing keys.
	Key func() (sealed.Key, error)
	Log *slog.Logger

	renewEvery time.Duration // for tests
}

const (
	keysRow   = "oidc keys"
	keyPrefix = "chant-" // starts each key ID, so that exec.TokenStart recognises tokens
)

// The stored keys are the next one, the one that signs, and the previous one. The next is published
// early because verifiers cache the set.
const (
	signingKey = 1
	maxKeys    = 3
)

// readKeys returns the decrypted signing keys, or nil before the first are created.
func (i *Issuer) readKeys(ctx context.Context) (keys []jose.JSONWebKey, _ error) {
	data, err := store.NewSettings(i.DB).Get(ctx, keysRow)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	key, err := i.Key()
	if err == nil {
		data, err = key.Open(keysRow, data)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the OIDC signing keys: %w; give every replica the same setupKey, or replace them with `chant oidc rotate --revoke`", err)
	}
	err = json.Unmarshal(data, &keys)
	return keys, err
}

// Prepare creates the keys if there are none, and checks that they can be read.
func (i *Issuer) Prepare(ctx context.Context) error {
	if keys, err := i.readKeys(ctx); err != nil || keys != nil {
		return err
	}
	data, err := i.rotated(nil)
	if err == nil {
		err = store.NewSettings(i.DB).Add(ctx, keysRow, data, time.Now())
	}
	if err == nil {
		_, err = i.readKeys(ctx) // another replica may have been first
	}
	return err
}

// Rotate signs with the next key from now on. With revoke, no earlier key stays valid.
func (i *Issuer) Rotate(ctx context.Context, revoke bool) (err error) {
	var keys []jose.JSONWebKey
	if !revoke {
		if keys, err = i.readKeys(ctx); err != nil {
			return err
		}
	}
	data, err := i.rotated(keys)
	if err != nil {
		return err
	}
	return store.NewSettings(i.DB).Put(ctx, i.DB.Write, keysRow, data, time.Now())
}

// rotated returns the encrypted set that follows keys.
func (i *Issuer) rotated(keys []jose.JSONWebKey) ([]byte, error) {
	for want := max(len(keys), signingKey) + 1; len(keys) < want; {
		private, err := rsa.GenerateKey(rand.Reader, 2048) // Azure accepts only RS256
		if err != nil {
			return nil, err
		}
		keys = append([]jose.JSONWebKey{{Key: private, KeyID: keyPrefix + rand.Text(), Algorithm: string(jose.RS256), Use: "sig"}}, keys...)
	}
	data, jsonErr := json.Marshal(keys[:min(len(keys), maxKeys)])
	key, err := i.Key()
	if err := errors.Join(jsonErr, err); err != nil {
		return nil, err
	}
	return key.Seal(keysRow, data)
}
