package app

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// seals are the master keys from which the key that seals each repository's ledger is derived. The zero value seals
// nothing.
type seals struct {
	current []byte
	// former are those that the server generated while it ran without its database. They only verify.
	former [][]byte
}

func sealKey() generatedSecret { return generatedSecret{row: "ledger seal", file: "seal.key"} }

// The former keys are stored like the current one, in a settings row and in a file, with one key on each line.
const (
	formerSealsRow  = "former ledger seals"
	formerSealsFile = "former-seals.key"
)

// readSeals returns the database's keys. It has none before a server's first start.
func readSeals(ctx context.Context, settings store.Settings) (seals, error) {
	current, currentErr := settings.Get(ctx, sealKey().row)
	former, formerErr := settings.Get(ctx, formerSealsRow)
	for _, err := range []error{currentErr, formerErr} {
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return seals{}, err
		}
	}
	return seals{current: current, former: bytes.Fields(former)}, nil
}

// loadSeals returns the keys of the database and of the state directory, and writes all of them to both. They differ
// after a restore, and the server must still know what it has sealed since the backup.
func loadSeals(ctx context.Context, db *store.DB, stateDir string) (seals, error) {
	settings := store.NewSettings(db)
	stored, err := readSeals(ctx, settings)
	if err != nil {
		return seals{}, err
	}
	copied, copiedErr := readKeys(filepath.Join(stateDir, sealKey().file))
	copiedFormer, err := readKeys(filepath.Join(stateDir, formerSealsFile))
	if err := errors.Join(copiedErr, err); err != nil {
		return seals{}, fmt.Errorf("reading the ledger seal: %w", err)
	}
	former := slices.Concat(stored.former, copiedFormer)
	if stored.current != nil && !slices.EqualFunc(copied, bytes.Fields(stored.current), bytes.Equal) {
		former = append(former, copied...)
	}
	slices.SortFunc(former, bytes.Compare)
	former = slices.CompactFunc(former, bytes.Equal)
	if len(former) > 0 { // save them before the current key's file is overwritten
		text := bytes.Join(former, []byte("\n"))
		if err := settings.Put(ctx, db.Write, formerSealsRow, text, time.Now()); err != nil {
			return seals{}, err
		}
		if err := os.WriteFile(filepath.Join(stateDir, formerSealsFile), text, 0o600); err != nil {
			return seals{}, err
		}
	}
	current, err := sealKey().load(ctx, settings, stateDir)
	return seals{current: current, former: former}, err
}

// generatedLength is the length of a key from rand.Text. A shorter key was cut off while it was written, and could be
// guessed.
const generatedLength = 26

func readKeys(path string) ([][]byte, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(bytes.Fields(text), func(key []byte) bool { return len(key) < generatedLength }), err
}

func (s seals) keyOf(repo engine.Repo) []byte {
	if s.current == nil {
		return nil
	}
	return derive(s.current, repo)
}

func (s seals) formerKeysOf(repo engine.Repo) (keys [][]byte) {
	for _, key := range s.former {
		keys = append(keys, derive(key, repo))
	}
	return keys
}

func derive(key []byte, repo engine.Repo) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(repo.Key()))
	return mac.Sum(nil)
}
