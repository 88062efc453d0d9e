//go:build e2e || soak

package gitea_test

import (
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
)

// notActions has the prefixes of the steps that do not count as user actions. Each entry excuses one step.
var notActions = []string{
	// Filling in the two setup pages. Submitting each is an action.
	"opening ", "clicking [value=forgejo]", "filling in #webUrl", "filling in #token",
	"clicking [name=onboard]", "filling in #c0awsAccount", "filling in #c0planvars", "filling in #c0applyvars",
	// Preparing tofu apply and chant init.
	"copying ", "cat > chant.tf", "tofu init", "copying ",
	// Making the branch of any pull request.
	"git clone", "cd infra", "git switch", "cd infra", "sed ", "git add", "git -c user.name=bob -c user.email=bob@example.com commit", "git push",
	// Checks that the user does not need.
	"chant doctor", "following a.primary", "following a.primary", "filling in #user_name", "filling in #password",
	"following form button.primary", "following #authorize-app", "opening ", "opening ",
}

// watch records every shell command, browser input and HTTP request that changes something. It returns a function that
// lists those that match no prefix in excused. It must be the only test of its process.
func watch(t *testing.T, history string, b *browsertest.Browser) (actions func(excused []string) []string) {
	t.Helper()
	if err := os.Truncate(history, 0); err != nil {
		t.Fatal(err)
	}
	var requests writeLog
	http.DefaultClient.Transport = &requests
	b.Steps = nil
	return func(excused []string) []string {
		t.Helper()
		http.DefaultClient.Transport = nil
		commands := strings.FieldsFunc(string(must(os.ReadFile(history))(t)), func(r rune) bool { return r == '\n' })
		steps := slices.Concat([]string(requests), commands, b.Steps)
		for _, start := range excused {
			i := slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, start) })
			if i < 0 {
				t.Fatalf("the step %q was not recorded: %q", start, steps)
			}
			steps = slices.Delete(steps, i, i+1)
		}
		t.Logf("%d other steps, and these actions:\n%s", len(excused), strings.Join(steps, "\n"))
		return steps
	}
}

// writeLog is a transport that records the successful requests other than GET.
type writeLog []string

func (l *writeLog) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err == nil && r.Method != http.MethodGet && resp.StatusCode < http.StatusBadRequest {
		*l = append(*l, r.Method+" "+r.URL.Path)
	}
	return resp, err
}

// shell runs a script, and appends each of its commands to a file.
func shell(history, script string) *exec.Cmd {
	return exec.Command("bash", "--norc", "-Tec", `trap 'echo "$BASH_COMMAND" >>"$0"' DEBUG; `+script, history)
}
