package app

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/app/internal/server/httpd"
	"github.com/chant-bot/chant/sql/store"
)

// generatedSecret is kept in a row of the database, so that replicas share it, and in a file of the state directory.
type generatedSecret struct{ row, file string }

// generatedToken stands in for the setting pages.token.
func generatedToken() generatedSecret {
	return generatedSecret{row: "pages token", file: httpd.TokenFile}
}

// load returns the database's value, and updates the file. An empty database starts with the file's value,
// so the server still knows its own records, also if a backup is restored later.
func (g generatedSecret) load(ctx context.Context, settings store.Settings, stateDir string) ([]byte, error) {
	path := filepath.Join(stateDir, g.file)
	copied, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the %s: %w", g.row, err)
	}
	first := copied
	if len(first) == 0 {
		first = []byte(rand.Text())
	}
	if err := settings.Add(ctx, g.row, first, time.Now()); err != nil {
		return nil, err
	}
	value, err := settings.Get(ctx, g.row)
	if err != nil || bytes.Equal(value, copied) {
		return value, err
	}
	return value, os.WriteFile(path, value, 0o600)
}

// pagesToken returns the operator's token. It is empty if the pages need none.
func (s *service) pagesToken(ctx context.Context) ([]byte, error) {
	if !s.config.NeedsGeneratedToken() {
		return s.config.Pages.Token.Value(), nil
	}
	secret := generatedToken()
	token, err := secret.load(ctx, store.NewSettings(s.db), s.config.StateDir)
	if err != nil {
		return nil, err
	}
	s.log.InfoContext(ctx, "the pages, the API and the metrics need a token; use the generated one in this file, or set pages.token",
		"file", filepath.Join(s.config.StateDir, secret.file))
	return token, nil
}
