package backends

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// LocalState returns the path of an initialised root's local state, or "" for another backend.
func (b *Backend) LocalState() (string, error) {
	kind, config, err := b.Settings()
	isLocal := kind == "local" || kind == ""
	if err != nil || !isLocal {
		return "", err
	}
	const name = "terraform.tfstate"
	path, _ := config.Get("path").Text()
	if !b.tf.InDefaultWorkspace() {
		dir, _ := config.Get("workspace_dir").Text()
		if dir == "" {
			dir = name + ".d"
		}
		return filepath.Join(dir, b.tf.Target.Root.Workspace, name), nil
	}
	if path == "" {
		path = name
	}
	return path, nil
}

// Pull reads the state of an initialised root. The value is absent if the root was never applied.
func (b *Backend) Pull(ctx context.Context) (digest.Value, error) {
	c := sandbox.Call{Args: []string{"state", "pull"}, Unmasked: true}
	res, err := b.tf.Run(ctx, c)
	if err != nil {
		return digest.Value{}, err
	}
	if res.ExitCode != 0 {
		return digest.Value{}, b.tf.Failure(c, res)
	}
	if strings.TrimSpace(string(res.Stdout)) == "" {
		return digest.Value{}, nil
	}
	v, err := digest.Decode(res.Stdout)
	if err != nil {
		return digest.Value{}, fmt.Errorf("reading the state of root %s: %w", b.tf.Target.Root.Name, err)
	}
	if lineage, _ := v.Get("lineage").Text(); lineage == "" && v.Get("resources").Len() == 0 {
		return digest.Value{}, nil // a remote backend returns an empty state if it has none
	}
	return v, nil
}

const pushFile = "push.tfstate"

// Push stores a state in the backend of an initialised root whose lock is held.
//
// It runs under a supervisor, so that it finishes if this process is killed. With DynamoDB,
// S3 stores the state and its checksum in two requests, and a push that stops between them
// leaves a state that Terraform refuses to read.
func (b *Backend) Push(ctx context.Context, state string) error {
	dir, err := b.AwaitPushes(ctx)
	if err != nil {
		return err
	}
	if err := b.tf.RunDir.WriteFile(pushFile, []byte(state), 0o600); err != nil {
		return fmt.Errorf("writing the state of root %s: %w", b.tf.Target.Root.Name, err)
	}
	defer func() { _ = b.tf.RunDir.Remove(pushFile) }()
	file := filepath.Join(b.tf.Target.RunDir, pushFile)
	c := sandbox.Call{Args: []string{"state", "push", "-no-color", "-lock=false", file}, Reads: []string{file}, Detached: true}
	cmd, err := b.tf.BuildCommand(c)
	if err != nil {
		return err
	}
	return b.tf.Config.Pool.Do(ctx, func() error {
		s, err := exec.StartSupervised(ctx, dir, cmd)
		if err != nil {
			return err
		}
		res, err := s.Wait(ctx)
		if err == nil && res.ExitCode != 0 {
			err = b.tf.Failure(c, res)
		}
		return err
	})
}

// AwaitPushes waits for pushes that a killed process left running, and returns the
// directory for the next one.
func (b *Backend) AwaitPushes(ctx context.Context) (next string, err error) {
	for n := 1; ; n++ {
		next = filepath.Join(b.tf.Target.RunDir, "push", strconv.Itoa(n))
		switch st, err := exec.AwaitRecovered(ctx, next); {
		case errors.Is(err, exec.ErrNotStarted):
		case err != nil:
			return "", fmt.Errorf("waiting for a state push of root %s: %w", b.tf.Target.Root.Name, err)
		case st.State == exec.None:
			return next, b.tf.RunDir.RemoveAll(pushFile)
		}
	}
}
