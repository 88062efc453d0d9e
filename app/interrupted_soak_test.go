//go:build soak

package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAnInterruptedDriftCorrectionResumesWhenAsked(t *testing.T) {
	t.Parallel()
	w, planner := newWorld(t), testenv.Planner(t)
	wrapper, dies := filepath.Join(t.TempDir(), filepath.Base(planner)), filepath.Join(t.TempDir(), "dies")
	script := fmt.Sprintf("#!/bin/sh\nif [ \"$1\" = apply ] && rm %q 2>/dev/null; then exit 137; fi\nexec %q \"$@\"\n", dies, planner)
	must(t)(nil, os.WriteFile(wrapper, []byte(script), 0o700))
	defer w.serveTuned(tuning{config: func(c *config.Config) {
		c.Drift.Interval = config.Duration(time.Hour)
		c.Terraform = wrapper
		c.Isolation = "none"
	}})()
	pr := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Forge.As(w.Alice).Comment(pr, w.approveLineOf(pr, "pr-1")))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	merge, err := pr.Merge("merge", w.Alice)
	must(t)(nil, err)
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")

	w.editState("app", `"service"`, `"other"`) // so that the correction creates it
	w.awaitDriftedRoots("1")
	line := w.awaitCorrection(merge, "pr-apply-drift-1")
	must(t)(nil, os.WriteFile(dies, nil, 0o600))
	must(t)(w.Forge.As(w.Alice).CommitComment(w.Repo, merge, line))
	w.awaitStatus(merge, "chant/apply", "pending", "was interrupted")
	w.idle()
	w.holds("app", "other", "serves 10.0.0.0/16")
	must(t)(w.Forge.As(w.Alice).Comment(pr, "chant apply prod app"))
	w.awaitStatus(merge, "chant/apply", "success", "drift correction: ")
	w.holds("app", "service", "serves 10.0.0.0/16")
}
