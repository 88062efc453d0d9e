package runctl

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"
)

// Retry calls try again, up to three times, while it fails because the machine is busy. A try that returns
// an error must have changed nothing.
func Retry(ctx context.Context, try func() error) error {
	err := try()
	for _, wait := range []time.Duration{0, 5 * time.Second, 30 * time.Second} {
		if !isBusy(err) || Cancelled(ctx) != nil {
			break
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
		if ctx.Err() != nil {
			return errors.Join(ctx.Err(), err)
		}
		err = try()
	}
	return err
}

// isBusy reports whether an error is a helper program's timeout, or a lack of something that may be freed.
// The timeout of a whole step is ErrTimedOut, and is not among them.
func isBusy(err error) bool {
	causes := []error{context.DeadlineExceeded, syscall.EAGAIN, syscall.ENOMEM, syscall.ENOSPC, syscall.EMFILE, syscall.ENFILE, syscall.ETXTBSY}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}
