//go:build e2e || soak

package terraform

import (
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestAnApplyWithoutItsFilesHasAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	p := engine.Planned{Target: engine.Target{RunDir: filepath.Join(t.TempDir(), "elsewhere")}}
	if out, found, err := new(Driver).Recover(t.Context(), p); err != nil || !found || !out.Unknown {
		t.Errorf("got %+v, %v, %v", out, found, err)
	}
}
