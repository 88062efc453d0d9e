// Package setup connects a server to its forge through the pages under /setup, and stores the
// result encrypted in the server's database.
package setup

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/sql/store"
)

// The rows in the settings table. An empty row counts as absent.
const (
	settingsRow = "setup settings"
	sessionRow  = "setup session"
	resultRow   = "setup result"
)

// Store holds the settings and the unfinished setup. Replicas share both.
type Store struct {
	DB     *store.DB
	Config *config.Config
}

// Load loads a configuration with its stored settings.
func Load(ctx context.Context, src config.ServerSource) (*config.Config, error) {
	src.Stored = func(c *config.Config) (values map[string]string, err error) {
		if !Used(c) {
			return nil, nil
		}
		source := c.DataSource()
		if _, err := os.Stat(source); !store.IsURL(source) && errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		db, err := store.Open(ctx, source)
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, db.Close()) }()
		s, found, err := read[Settings](ctx, Store{db, c}, settingsRow)
		if err != nil || !found {
			return nil, err
		}
		return s.values(), nil
	}
	return config.Load(src)
}

// Used reports whether a server has a key for stored settings. Without one, loading its
// configuration opens no database.
func Used(c *config.Config) bool {
	_, err := os.Stat(c.SetupKeyFile())
	return !c.SetupKey.IsZero() || err == nil
}

// Changed reports whether the stored settings differ from those that Config was loaded with.
func (s Store) Changed(ctx context.Context) (bool, error) {
	v, found, err := read[Settings](ctx, s, settingsRow)
	if err != nil || !found {
		return err == nil && !s.Config.LoadedWith(nil), err
	}
	return !s.Config.LoadedWith(v.values()), nil
}

// Reset discards the settings and any unfinished setup. It needs no key.
func (s Store) Reset(ctx context.Context) error {
	return s.put(ctx, map[string][]byte{settingsRow: nil, sessionRow: nil, resultRow: nil})
}

func (s Store) row(ctx context.Context, name string) ([]byte, error) {
	data, err := store.NewSettings(s.DB).Get(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return data, err
}

func (s Store) put(ctx context.Context, rows map[string][]byte) error {
	return s.DB.InTx(ctx, func(tx *sql.Tx) error {
		for name, data := range rows {
			if err := store.NewSettings(s.DB).Put(ctx, tx, name, data, time.Now()); err != nil {
				return err
			}
		}
		return nil
	})
}

// Key returns the key of the database's secrets, which it creates if there is none.
func (s Store) Key() (sealed.Key, error) {
	if s.Config.SetupKey.IsZero() {
		return sealed.OwnKey(s.Config.SetupKeyFile())
	}
	key, err := sealed.ParseKey(s.Config.SetupKey.Value())
	if err != nil {
		return key, fmt.Errorf("setupKey: %w", err)
	}
	return key, nil
}

const keyAdvice = "restore that key as setupKey or as setup.key in the state directory (replicas must share it), " +
	"or run `chant setup --reset` to discard the settings and connect the forge again"

func read[T Settings | session | result](ctx context.Context, s Store, name string) (value T, found bool, err error) {
	data, err := s.row(ctx, name)
	if err != nil || len(data) == 0 {
		return value, false, err
	}
	if !Used(s.Config) {
		return value, false, errors.New("the database has encrypted settings, but their key is missing; " + keyAdvice)
	}
	key, err := s.Key()
	if err != nil {
		return value, false, err
	}
	if data, err = key.Open(name, data); err != nil {
		return value, false, fmt.Errorf("cannot decrypt the settings in the database: %w; %s", err, keyAdvice)
	}
	return value, true, json.Unmarshal(data, &value)
}

func seal[T Settings | session | result](s Store, name string, value T) ([]byte, error) {
	key, err := s.Key()
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return key.Seal(name, data)
}

func (s Store) saveSession(ctx context.Context, v session) error {
	data, err := seal(s, sessionRow, v)
	if err != nil {
		return err
	}
	return s.put(ctx, map[string][]byte{sessionRow: data})
}

// finish saves the settings and closes the pages in one transaction.
func (s Store) finish(ctx context.Context, v Settings, last result) error {
	data, err := seal(s, settingsRow, v)
	if err != nil {
		return err
	}
	page, err := seal(s, resultRow, last)
	if err != nil {
		return err
	}
	return s.put(ctx, map[string][]byte{settingsRow: data, sessionRow: nil, resultRow: page})
}
