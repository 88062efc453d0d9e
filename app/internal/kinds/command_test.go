package kinds

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/project"
)

func TestRun(t *testing.T) {
	t.Parallel()
	wall, err := exec.DetectWall(t.Context(), exec.WallNone)
	checkout := t.TempDir()
	for _, name := range []string{"listed", "other"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(checkout, name), []byte("echo "+name), 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		run, log, fails string
		timeout         time.Duration
		refusal         error
	}{
		"a listed script":   {run: "./listed", log: "listed"},
		"another script":    {run: "./other 2>/dev/null", fails: `list the script in "watch"`},
		"an early failure":  {run: "echo down\nfalse\necho up", log: "down", fails: "exited with code 1\ndown"},
		"a value is data":   {run: `echo "$VALUE"`, log: "$(false); exit 1"},
		"secrets":           {run: `echo "$KEY swordfish"; false`, log: exec.Mask("hunter22 swordfish", []string{"hunter22", "swordfish"}), fails: "code 1"},
		"a timeout":         {run: "trap 'exit 0' INT; while :; do sleep 0.05; done", timeout: 100 * time.Millisecond, fails: "timed out after 100ms"},
		"approval is ended": {run: "./listed", refusal: errors.New("revoked"), fails: "revoked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			log := ""
			err := RunCommand(t.Context(), Runtime{Sandbox: wall}, CommandCall{
				Command: project.Command{Run: tt.run, Timeout: tt.timeout}, Checkout: checkout, Files: []string{"listed"}, Ready: func() error { return tt.refusal },
				Credentials: []string{"KEY=hunter22"}, Env: []string{"VALUE=$(false); exit 1"}, Secrets: []string{"swordfish"},
			}, func(line string) { log += line })
			if log != tt.log || (err == nil) != (tt.fails == "") || err != nil && !strings.Contains(err.Error(), tt.fails) {
				t.Errorf("got %q and %v, want %q and %q", log, err, tt.log, tt.fails)
			}
		})
	}
}

func TestAHostWithoutASandboxRunsNoCommand(t *testing.T) {
	t.Parallel()
	if err := RunCommand(t.Context(), Runtime{}, CommandCall{}, nil); err == nil || !strings.Contains(err.Error(), "needs a sandbox") {
		t.Errorf("got %v", err)
	}
}
