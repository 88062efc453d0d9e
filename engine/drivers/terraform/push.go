package terraform

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

const pushFile = "push.tfstate"

// push stores a state in the backend of an initialised root whose lock is held.
//
// It runs under a supervisor, so that it finishes if this process is killed. With DynamoDB,
// S3 stores the state and its checksum in two requests, and a push that stops between them
// leaves a state that Terraform refuses to read.
func (b *stateBackend) push(ctx context.Context, state string) error {
	dir, err := b.awaitPushes(ctx)
	if err != nil {
		return err
	}
	if err := b.tf.runDir.WriteFile(pushFile, []byte(state), 0o600); err != nil {
		return fmt.Errorf("writing the state of root %s: %w", b.tf.target.Root.Name, err)
	}
	defer func() { _ = b.tf.runDir.Remove(pushFile) }()
	file := filepath.Join(b.tf.target.RunDir, pushFile)
	c := call{args: []string{"state", "push", "-no-color", "-lock=false", file}, reads: []string{file}, detached: true}
	cmd, err := b.tf.command(c)
	if err != nil {
		return err
	}
	return b.tf.cfg.Pool.Do(ctx, func() error {
		s, err := exec.StartSupervised(ctx, dir, cmd)
		if err != nil {
			return err
		}
		res, err := s.Wait(ctx)
		if err == nil && res.ExitCode != 0 {
			err = b.tf.failure(c, res)
		}
		return err
	})
}

// awaitPushes waits for pushes that a killed process left running, and returns the
// directory for the next one.
func (b *stateBackend) awaitPushes(ctx context.Context) (next string, err error) {
	for n := 1; ; n++ {
		next = filepath.Join(b.tf.target.RunDir, "push", strconv.Itoa(n))
		switch st, err := exec.AwaitRecovered(ctx, next); {
		case errors.Is(err, exec.ErrNotStarted):
		case err != nil:
			return "", fmt.Errorf("waiting for a state push of root %s: %w", b.tf.target.Root.Name, err)
		case st.State == exec.None:
			return next, b.tf.runDir.RemoveAll(pushFile)
		}
	}
}
