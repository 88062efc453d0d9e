package exec

import (
	"context"
	"os"
	"path/filepath"
	"time"
)

// interruptFile asks the supervisor of a directory to interrupt its command.
const interruptFile = "interrupt"

// Interrupt asks the command that is supervised in dir to stop, as cancelling Wait does.
// It works from any process and does not wait.
func Interrupt(dir string) error {
	return os.WriteFile(filepath.Join(dir, interruptFile), nil, 0o600)
}

// awaitInterrupt returns when Interrupt was called for dir, or ctx is done.
func awaitInterrupt(ctx context.Context, dir string) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollEvery):
		}
		if found, _ := exists(dir, interruptFile); found {
			return
		}
	}
}
