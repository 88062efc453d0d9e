package app

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// sealRow has the key from which those of the repositories are derived. It is in the database, so that replicas share it.
const sealRow = "ledger seal"

// sealKey returns the database's key, and keeps a copy in the state directory. An empty database starts with that
// copy, so the server still knows its own records, also if a backup is restored later.
func sealKey(ctx context.Context, settings store.Settings, stateDir string) ([]byte, error) {
	path := filepath.Join(stateDir, "seal.key")
	copied, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the key of the server's seals: %w", err)
	}
	first := copied
	if len(first) == 0 {
		first = []byte(rand.Text())
	}
	if err := settings.Add(ctx, sealRow, first, time.Now()); err != nil {
		return nil, err
	}
	key, err := settings.Get(ctx, sealRow)
	if err != nil || bytes.Equal(key, copied) {
		return key, err
	}
	return key, os.WriteFile(path, key, 0o600)
}

func (c *clones) keyOf(repo engine.Repo) []byte {
	if c.seal == nil {
		return nil
	}
	mac := hmac.New(sha256.New, c.seal)
	mac.Write([]byte(repo.Key()))
	return mac.Sum(nil)
}
