//go:build e2e || soak

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/run"
)

func TestMain(m *testing.M) {
	terraform.ProxyMain(os.Args)
	m.Run()
}

// workspace is a checkout whose commands also know the test-only kind file-put.
type workspace struct {
	t              *testing.T
	dir, targets   string
	kind           kinds.Kind
	stdout, stderr string
	environ        []string
	now            func() time.Time
}

// newWorkspace commits a declaration, and then the files.
func newWorkspace(t *testing.T, files map[string]string) *workspace {
	t.Helper()
	w := &workspace{t: t, dir: t.TempDir(), targets: t.TempDir(), now: time.Now}
	w.kind = kindtest.FileKind(w.targets)
	gittest.Run(t, w.dir, "init", "-qb", "main")
	gittest.Run(t, w.dir, "remote", "add", "origin", gittest.Bare(t))
	w.push(map[string]string{
		".gitignore": ".chant\n", "credentials": "KEY=own\n", "chant.config.json": `{"lexicons": ["terraform"]}`,
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]}}`,
	})
	w.push(files)
	return w
}

func (w *workspace) write(name, text string) {
	w.t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
		w.t.Fatal(err)
	}
}

func (w *workspace) push(files map[string]string) {
	w.t.Helper()
	for name, text := range files {
		w.write(filepath.Join(w.dir, name), strings.ReplaceAll(text, "TARGETS", w.targets))
	}
	gittest.Run(w.t, w.dir, "add", "-A")
	gittest.Run(w.t, w.dir, "-c", "user.name=dev", "-c", "user.email=dev@example.com", "commit", "-qm", "Change")
	gittest.Run(w.t, w.dir, "push", "-q", "origin", "main")
}

// call parses flags as the program does, and returns the command's exit code.
func call[Options any](w *workspace, command func(context.Context, *Host, Options) error, flags string) int {
	w.t.Helper()
	var o Options
	if _, err := kong.Must(&o).Parse(strings.Fields(flags)); err != nil {
		w.t.Fatal(err)
	}
	var stdout, stderr lockedText
	h := &Host{Stdout: &stdout, Stderr: &stderr, Dir: w.dir, Environ: append(gittest.Env(w.dir), "KEY="+strings.Repeat("0123456789abcdef", 4)), Now: w.now, kinds: kinds.Registry{w.kind}}
	h.Environ = append(h.Environ, w.environ...)
	err := command(w.t.Context(), h, o)
	h.Report(err)
	w.stdout, w.stderr = stdout.text, stderr.text
	return CodeOf(err)
}

type lockedText struct {
	mu   sync.Mutex
	text string
}

func (l *lockedText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text += string(p)
	return len(p), nil
}

// run runs one of the commands that apply.
func (w *workspace) run(command, flags string) int {
	w.t.Helper()
	flags += " --isolation none --terraform " + testenv.Planner(w.t)
	switch command {
	case "apply":
		w.expect(Done, call(w, Tick, ""))
		return call(w, ApplyGreen, "--green "+flags)
	case "promote":
		w.expect(Done, call(w, Tick, ""))
		return call(w, Promote, "--release "+flags)
	case "fan-out":
		return call(w, FanOut, "--base HEAD~ "+flags)
	case "run":
		return call(w, RunComponents, "--components all "+flags)
	}
	return call(w, PullEnv, "--pr 7 --base HEAD~ --credentials credentials "+flags)
}

var approveCommand = regexp.MustCompile(`chant approve (\S+ (\S+) .*) --approver`)

// approve runs the approve command that the last command printed, and returns its gate.
func (w *workspace) approve() string {
	w.t.Helper()
	line := approveCommand.FindStringSubmatch(w.stdout + w.stderr)
	if line == nil {
		w.t.Fatalf("no approve line in:\n%s%s", w.stdout, w.stderr)
	}
	w.expect(Done, call(w, Approve, line[1]+" --approver github:alice"))
	return line[2]
}

// runApproving repeats a command until it no longer waits, and returns the gates it approved.
func (w *workspace) runApproving(want int, command, flags string) (gates []string) {
	w.t.Helper()
	code := w.run(command, flags)
	for ; code == Refused && len(gates) < 6; code = w.run(command, flags) {
		gates = append(gates, w.approve())
	}
	w.expect(want, code)
	return gates
}

func (w *workspace) expect(want, code int) {
	w.t.Helper()
	if code != want {
		w.t.Fatalf("exit code %d, want %d:\n%s%s", code, want, w.stdout, w.stderr)
	}
}

// has checks what a file-put step deployed; "" is nothing.
func (w *workspace) has(target, want string) {
	w.t.Helper()
	if got, _ := os.ReadFile(filepath.Join(w.targets, target)); string(got) != want {
		w.t.Fatalf("%s is %q, want %q:\n%s%s", target, got, want, w.stdout, w.stderr)
	}
}

func (w *workspace) phaseEvents(component string) (events []string) {
	for line := range strings.Lines(w.stderr) {
		var e run.Event
		if json.Unmarshal([]byte(line), &e) == nil && e.Component == component && e.Type == "phase-done" {
			events = append(events, e.Phase+" "+string(e.Status))
		}
	}
	return events
}

func eachCommand(t *testing.T, files map[string]string, test func(w *workspace, command, instance string)) {
	t.Helper()
	someCommands(t, everyCommand, files, test)
}

var everyCommand = []string{"apply", "promote", "fan-out", "run", "pr-env"}

// someCommands tests the commands of inCI, and in the soak every command.
func someCommands(t *testing.T, inCI []string, files map[string]string, test func(w *workspace, command, instance string)) {
	t.Helper()
	for _, command := range everyCommand {
		if !testenv.Soak && !slices.Contains(inCI, command) {
			continue
		}
		instance := map[string]string{"pr-env": "pr-7/"}[command]
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			test(newWorkspace(t, files), command, instance)
		})
	}
}

// gatedCommands returns commands, each with the flags that make it wait for an approval.
func gatedCommands() map[string]string {
	if testenv.Soak {
		return map[string]string{"apply": "", "promote": "--gate go", "fan-out": "--gate go"}
	}
	return map[string]string{"apply": ""}
}

// component has one phase for each argument.
func component(name, dependsOn string, steps ...string) string {
	text := "name: " + name + "\ndependsOn: [" + dependsOn + "]\ndeploy:\n"
	for i, step := range steps {
		steps[i] = fmt.Sprintf("- {phase: P%d, steps: [%s]}\n", i+1, step)
	}
	return text + strings.Join(steps, "")
}

func twoComponents() map[string]string {
	return map[string]string{
		"a.txt": "a", "b.txt": "b",
		"a.component.yaml": component("a", "", "{kind: file-put, source: a.txt}"),
		"b.component.yaml": component("b", "a", "{kind: file-put, source: b.txt}"),
	}
}
