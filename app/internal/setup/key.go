package setup

import "github.com/chant-bot/chant/engine/drivers/sealed"

// Key returns the key of the database's secrets, which it creates if there is none.
func (s Store) Key() (sealed.Key, error) { return s.key() }
