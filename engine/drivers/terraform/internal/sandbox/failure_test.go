package sandbox

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/project"
)

// An error about acquiring the lock does not mean that someone holds it: the backend may have denied access.
func TestOnlyALockThatSomebodyHoldsIsSaidToBeHeld(t *testing.T) {
	t.Parallel()
	tf := &Runner{Config: &Config{}, Secrets: &SecretSet{}, Planner: "terraform", Target: engine.Target{Root: project.Root{Name: "net"}}}
	for said, want := range map[string]bool{
		"Error: Error acquiring the state lock\n\nError message: AccessDenied: not allowed":          false,
		"Error: Error acquiring the state lock\n\nError message: locked\nLock Info:\n  ID:        1": true,
	} {
		err := tf.Failure(Call{Args: []string{"plan"}}, exec.Result{ExitCode: 1, Stderr: []byte(said)})
		if got := strings.Contains(err.Error(), "force-unlock"); got != want {
			t.Errorf("%q is told as %q", said, err)
		}
	}
}
