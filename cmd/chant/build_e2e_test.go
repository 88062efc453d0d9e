//go:build e2e || soak

package main

import (
	"os/exec"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestPipelinesPassActionlint(t *testing.T) {
	t.Parallel()
	actionlint := testenv.Program(t, "actionlint")
	eachPipeline(t, "github forgejo", func(t *testing.T, files []string, _ string) {
		t.Helper()
		args := append([]string{"-config-file", "testdata/pipelines/actionlint.yaml"}, files...)
		if out, err := exec.CommandContext(t.Context(), actionlint, args...).CombinedOutput(); err != nil {
			t.Errorf("actionlint: %v\n%s", err, out)
		}
	})
}
