package record

import (
	"errors"
	"fmt"
)

// Base is the commit that an environment's first apply is compared with. It stays until an apply has finished, so
// that a change which waited or failed is still part of the next one.
type Base struct {
	Version int    `json:"version"`
	Env     string `json:"env"`
	Commit  string `json:"commit"`
}

// ParseBase reads a base.
func ParseBase(data []byte) (Base, error) {
	var b Base
	if err := decode(data, &b); err != nil {
		return Base{}, fmt.Errorf("reading the base of the first apply: %w", err)
	}
	if err := errors.Join(version(b.Version), sha("commit", b.Commit), named("env", b.Env)); err != nil {
		return Base{}, fmt.Errorf("reading the base of the first apply: %w", err)
	}
	return b, nil
}
