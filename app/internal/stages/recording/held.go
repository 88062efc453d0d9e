package recording

import (
	"context"
)

// HeldError means that recording has stopped at an approved change to the approval settings, because a comment or
// review that may revoke it has not been read. An apply checks other approvals again, but this one is final once
// recorded.
type HeldError struct {
	Pull int
	Why  string
}

func (h *HeldError) Error() string { return h.Why }

func (r *recording) readHold(ctx context.Context) error {
	if r.in.Held == nil || !r.merged {
		return nil
	}
	why, err := r.in.Held(ctx, []int{r.change.Number})
	if why != "" {
		r.hold = &HeldError{Pull: r.change.Number, Why: why}
	}
	return err
}
