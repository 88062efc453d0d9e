package store

import (
	"context"
	"errors"
	"fmt"

	"github.com/pressly/goose/v3"
)

// ErrNewerSchema means that a later release has migrated the database.
var ErrNewerSchema = errors.New("a newer release of chant has migrated it")

// migrate brings a schema up to date. It refuses a newer one, whose rows this program could misread or damage.
func migrate(ctx context.Context, provider *goose.Provider) error {
	// Up comes first, because it creates the table of versions under the lock. It leaves a newer schema alone.
	if _, err := provider.Up(ctx); err != nil {
		return err
	}
	stored, known, err := provider.GetVersions(ctx)
	if err != nil {
		return err
	}
	if stored > known {
		return fmt.Errorf("%w to schema %d, and this one knows only schema %d; upgrade chant, or restore the backup from before that migration (see docs/guides/upgrade.md)",
			ErrNewerSchema, stored, known)
	}
	return nil
}
