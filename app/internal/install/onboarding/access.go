package onboarding

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/forges"
)

// CheckAccess fails if chant's account lacks something that it needs. The notes name what is optional.
func (r *Repository) CheckAccess(ctx context.Context) (notes []string, _ error) {
	missing, err := r.Forge.MissingAccess(ctx, r.Repo)
	if errors.Is(err, forges.ErrNotSupported) {
		err = nil
	}
	var needed []string
	for _, a := range missing {
		if text := a.Name + ", for " + a.UsedFor; a.Optional {
			notes = append(notes, r.Repo.FullName()+": chant also needs "+text)
		} else {
			needed = append(needed, text)
		}
	}
	if len(needed) > 0 {
		err = errors.New("chant needs " + strings.Join(needed, "; and "))
	}
	return notes, err
}
