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
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

func TestMain(m *testing.M) {
	exec.SupervisorMain(os.Args)
	m.Run()
}

// workspace is a checkout whose commands also know the test-only kind file-put.
type workspace struct {
	t              *testing.T
	dir, targets   string
	kind           kinds.Kind
	stdout, stderr string
}

// newWorkspace commits a declaration, and then the files.
func newWorkspace(t *testing.T, files map[string]string) *workspace {
	t.Helper()
	w := &workspace{t: t, dir: t.TempDir(), targets: t.TempDir()}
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
	h := &Host{Stdout: &stdout, Stderr: &stderr, Dir: w.dir, Environ: append(gittest.Env(w.dir), "KEY="+strings.Repeat("0123456789abcdef", 4)), Now: time.Now, kinds: kinds.Registry{w.kind}}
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

// approve copies the line that the last command printed, and returns its gate.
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

// beforeApply wraps the driver of file-put.
type beforeApply struct {
	kinds.Driver
	hook func(member string)
}

func (b beforeApply) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	b.hook(p.Target.Member)
	return b.Driver.Apply(ctx, p, sink)
}

func (w *workspace) onApply(hook func(member string)) {
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		d, err := kindtest.FileKind(w.targets).Open(r)
		return beforeApply{d, hook}, err
	}
}

func eachCommand(t *testing.T, files map[string]string, test func(w *workspace, command, instance string)) {
	t.Helper()
	for command, instance := range map[string]string{"apply": "", "promote": "", "fan-out": "", "run": "", "pr-env": "pr-7/"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			test(newWorkspace(t, files), command, instance)
		})
	}
}

// component has one phase for each argument.
func component(name, dependsOn string, steps ...string) string {
	text := "name: " + name + "\ndependsOn: [" + dependsOn + "]\ndeploy:\n"
	for i, step := range steps {
		steps[i] = fmt.Sprintf("- {phase: P%d, steps: [%s]}\n", i+1, step)
	}
	return text + strings.Join(steps, "")
}

func TestANewKindRunsThroughEveryCommand(t *testing.T) {
	t.Parallel()
	eachCommand(t, map[string]string{
		"a.txt": "a", "b.txt": "b",
		"net/main.tf":        "terraform {\n backend \"local\" {}\n}\noutput \"id\" { value = \"-net\" }\n",
		"chant.config.json":  `{"lexicons": ["terraform"], "terraform": {"roots": {"net": {"dir": "net", "backendConfig": {"path": "TARGETS/state/net.tfstate", "workspace_dir": "TARGETS/pulls/net"}}}}}`,
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"),
		"app.component.yaml": component("app", "",
			"{kind: file-put, stack: a, source: a.txt, value: {stackOutput: {stack: net, name: id}}}",
			`{kind: file-put, stack: b, source: b.txt, value: "@P1.outputs.content"}`),
	}, func(w *workspace, command, instance string) {
		state := filepath.Join(w.targets, map[string]string{"": "state", "pr-7/": "pulls"}[instance])
		w.write(filepath.Join(state, "README"), "")
		flags := "--progress-json --writable " + state
		w.runApproving(Done, command, flags)
		w.has(instance+"b", "ba-net")
		if got := w.phaseEvents("app"); !slices.Equal(got, []string{"P1 ok", "P2 ok"}) {
			w.t.Errorf("phases of app: %q", got)
		}
		if instance != "" {
			w.expect(Done, w.run(command, flags+" --destroy"))
			w.has(instance+"a", "")
			w.has(instance+"b", "")
		}
	})
}

func twoComponents() map[string]string {
	return map[string]string{
		"a.txt": "a", "b.txt": "b",
		"a.component.yaml": component("a", "", "{kind: file-put, source: a.txt}"),
		"b.component.yaml": component("b", "a", "{kind: file-put, source: b.txt}"),
	}
}

func TestEveryCommandResumesFromTheRecordThatACrashLeaves(t *testing.T) {
	t.Parallel()
	eachCommand(t, twoComponents(), func(w *workspace, command, instance string) {
		record := filepath.Join(w.targets, "record")
		flags := "--resume-key env:KEY --resume " + record
		var applied []string
		var atCrash []byte
		w.onApply(func(member string) {
			applied = append(applied, member)
			atCrash, _ = os.ReadFile(record)
		})
		w.write(filepath.Join(w.targets, "fail-b"), "")
		w.runApproving(Failed, command, flags)
		w.write(record, string(atCrash))
		os.RemoveAll(filepath.Join(w.targets, "fail-b"))
		w.expect(Done, w.run(command, flags+" --json"))
		w.has(instance+"b", "b")
		var result struct {
			Resumed *report.Resumed `json:"resumed"`
			Release struct {
				Resumed *report.Resumed `json:"resumed"`
			} `json:"release"`
			Results []usecase.ComponentResult `json:"results"`
		}
		err := json.Unmarshal([]byte(w.stdout), &result)
		if resumed := result.Resumed != nil || result.Release.Resumed != nil || len(result.Results) == 1; err != nil || !resumed || !slices.Equal(applied, []string{"a", "b", "b"}) {
			w.t.Errorf("applied %q, error %v, result %s", applied, err, w.stdout)
		}
	})
}

func TestEveryCommandExits3WhenATargetMoved(t *testing.T) {
	t.Parallel()
	eachCommand(t, twoComponents(), func(w *workspace, command, instance string) {
		if command == "apply" {
			w.expect(Refused, w.run(command, ""))
			w.approve()
		}
		w.onApply(func(member string) { w.write(filepath.Join(w.targets, instance+member), "by hand") })
		w.expect(Refused, w.run(command, ""))
		w.has(instance+"a", "by hand")
		w.has(instance+"b", "")
	})
}

func TestComponentGatesHoldStepsAndDependents(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["a.component.yaml"] = component("a", "", "{kind: gate, gate: before}", "{kind: file-put, source: a.txt}", "{kind: gate, gate: after}")
	eachCommand(t, files, func(w *workspace, command, instance string) {
		gates := map[string][]string{"apply": {"pr-apply", "a.before", "a.after"}, "pr-env": {}}[command]
		if gates == nil {
			gates = []string{"before", "after"}
		}
		flags := "--resume-key env:KEY --resume .chant/record"
		for i, want := range gates {
			w.expect(Refused, w.run(command, flags))
			w.has("a", map[bool]string{true: "a"}[i == len(gates)-1])
			w.has("b", "")
			if got := w.approve(); got != want {
				w.t.Fatalf("waited at %s, want %s", got, want)
			}
		}
		w.expect(Done, w.run(command, flags))
		w.has(instance+"b", "b")
	})
}

func TestAChangedInputSelectsItsStep(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["c.component.yaml"] = component("c", "", "{kind: cfn-deploy, template: c.json}")
	w := newWorkspace(t, files)
	w.push(map[string]string{"b.txt": "new"})
	w.expect(Done, w.run("fan-out", ""))
	w.has("a", "")
	w.has("b", "new")
	for _, unplannable := range []map[string]string{
		{"c.json": "{}"},
		{"b.component.yaml": component("b", "", "{kind: file-put, value: no inputs}")},
		{"b.component.yaml": component("b", "", "{kind: file-put, source: b.txt, stack: a}")},
	} {
		w.push(unplannable)
		w.expect(Failed, w.run("fan-out", ""))
		w.expect(Failed, call(w, PlanPull, "--base HEAD~ --pr 1 --isolation none"))
	}
	w.has("a", "")
}

func TestAnApprovalIsForAStepsFiles(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, twoComponents())
	w.expect(Refused, w.run("fan-out", "--gate go"))
	w.approve()
	w.push(map[string]string{"b.txt": "unreviewed"})
	w.expect(Refused, w.run("fan-out", "--gate go --base HEAD~2"))
	w.has("b", "")
}

func TestEveryCommandRunsAParallelPhaseAtOnce(t *testing.T) {
	t.Parallel()
	eachCommand(t, map[string]string{"a.txt": "a", "a.component.yaml": component("a", "",
		"{phase: Both, parallel: true, steps: [{kind: file-put, stack: one, source: a.txt}, {kind: file-put, stack: two, source: a.txt}]}",
		"{kind: file-put, stack: last, source: a.txt}"),
	}, func(w *workspace, command, instance string) {
		w.write(filepath.Join(w.targets, "fail-one"), "")
		w.runApproving(Failed, command, "--progress-json")
		w.has(instance+"two", "a")
		w.has(instance+"last", "")
		if got := w.phaseEvents("a"); !slices.Equal(got, []string{"Both failed", "P1 failed"}) {
			w.t.Errorf("phases: %q", got)
		}
	})
}

func TestARoundIsNotAppliedWhileItWaitsAtAGate(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, map[string]string{"a.txt": "a", "a.component.yaml": component("a", "",
		"{kind: file-put, source: a.txt}", "{kind: gate, gate: go}", `{kind: file-put, stack: b, source: a.txt, value: "@P1.outputs.content"}`),
	})
	for _, want := range []string{"", "round 2 waiting,", "round 2 not-started,component a waiting,", "round 2 applied,component a applied,"} {
		code, got := w.run("apply", "--json --resume-key env:KEY --resume .chant/record"), ""
		var r report.Report
		err := json.Unmarshal([]byte(w.stdout), &r)
		gateName, plan := r.Gate, r.Digest
		for _, round := range r.Rounds {
			got, gateName, plan = got+round.Name()+" "+string(round.Status)+",", round.Gate, round.Digest
		}
		if err != nil || got != want || r.Resumed != nil {
			t.Fatalf("rounds %q, want %q; resumed %v, error %v", got, want, r.Resumed, err)
		}
		if code == Refused {
			w.expect(Done, call(w, Approve, fmt.Sprintf("%s %s --plan %s --approver github:alice", r.Op, gateName, plan)))
		}
	}
	w.has("b", "aa")
}

func TestAPromoteGateOpensWhileAnotherMemberIsAHole(t *testing.T) {
	t.Parallel()
	files := twoComponents()
	files["a.component.yaml"] = component("a", "", "{kind: gate, gate: go}", "{kind: file-put, source: a.txt}")
	files["b.component.yaml"] = component("b", "", "{kind: file-put, source: b.txt, value: {stackOutput: {stack: a, name: content}}}")
	w := newWorkspace(t, files)
	if gates := w.runApproving(Done, "promote", ""); !slices.Equal(gates, []string{"go", "go-round-2"}) {
		t.Errorf("approved %q", gates)
	}
	w.has("b", "ba")
}
