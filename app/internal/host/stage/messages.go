package stage

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// Words returns an error's user-facing text. An internal error may contain local paths, so it gets
// only a log reference.
func (st *Stage) Words(ctx context.Context, err error) string {
	if userErr, ok := errors.AsType[*engine.Told](err); ok {
		return userErr.Error()
	}
	if rejected, ok := git.Forbidden(err); ok {
		return rejected.Error()
	}
	if meant := repository.ForUser(err); meant != nil {
		return meant.Error()
	}
	if st.Fault == nil {
		return "internal error"
	}
	return "internal error, ref " + st.Fault(ctx, err)
}
