//go:build soak

package cli

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAPreviewedStepResumesUnderTheFirstApproval(t *testing.T) {
	t.Parallel()
	const flags = "--resume .chant/record --resume-key env:KEY"
	w := previewedWorkspace(t, nil)
	w.write(filepath.Join(w.targets, "fail-b"), "")
	if gates := w.runApproving(Failed, "apply", flags); len(gates) != 1 || os.Remove(filepath.Join(w.targets, "fail-b")) != nil {
		t.Fatalf("approved at %q", gates)
	}
	w.expect(Done, w.run("apply", flags))
	w.has("b", `b["a"]`)
}
