//go:build e2e || soak

// Package pipelines runs the files that chant build writes, with act and gitlab-ci-local.
package pipelines

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// binVar names the directory of the built program. It is set only inside the network namespace.
const binVar = "PIPELINES_BIN"

// TestMain runs the tests in a network namespace with only loopback, because act looks for an
// outbound address whatever its flags say.
func TestMain(m *testing.M) {
	ctx := context.Background()
	if os.Getenv(binVar) != "" || offline(ctx, "true").Run() != nil {
		os.Exit(m.Run())
	}
	if err := restartOffline(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func offline(ctx context.Context, args ...string) *exec.Cmd {
	bwrap, _ := testenv.Find("bwrap") // without it, the command fails
	return exec.CommandContext(ctx, bwrap, slices.Concat([]string{"--dev-bind", "/", "/", "--unshare-net", "--die-with-parent"}, args)...)
}

func restartOffline(ctx context.Context) error {
	program, err := testenv.FindChant()
	if err != nil {
		return err
	}
	tests := offline(ctx, os.Args...)
	tests.Env, tests.Stdout, tests.Stderr = append(os.Environ(), binVar+"="+filepath.Dir(program)), os.Stdout, os.Stderr
	return tests.Run()
}
