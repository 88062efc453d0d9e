package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
)

// UnlockOptions are those of `chant unlock`.
type UnlockOptions struct {
	Mark     string `arg:"" name:"id" help:"ID of the lock, from the error message."`
	Approver string `placeholder:"WHO" help:"Account that checked the roots' states, such as github:alice. Default: the job's actor, or else USER."`
	URL      string `name:"url" placeholder:"URL" help:"Link to store in the ledger."`
}

// Unlock removes the ledger's mark of an interrupted group apply whose machine is gone for good. It waits for any lease
// that the machine has left.
func Unlock(ctx context.Context, h *Host, o UnlockOptions) error {
	c, err := h.open(ctx, "")
	if err != nil {
		return err
	}
	by, err := h.process().account(c.job, o.Approver)
	if err != nil {
		return err
	}
	var done guards.UnlockedGroup
	st := h.newStage()
	err = h.whenFree(ctx, func() (err error) {
		done, err = guards.UnlockGroup(ctx, st, c.client, o.Mark, by, o.URL)
		return err
	})
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok {
		return &ExitError{Code: Failed, Err: refusal}
	}
	if err != nil {
		return err
	}
	void := "journal"
	if done.Group.Kept {
		void = "unpushed state"
	}
	h.out().sayf("unlocked %s in %s by %s: plans now use the current states, and the %s %s on %s is ignored",
		strings.Join(done.Group.Members, ", "), done.Env, by, void, done.Group.Journal, done.Group.Machine)
	return nil
}
