//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// wrapPlanner lets files hold or fail the apply of a root. In job, the provisioners fail instead,
// which leaves a tainted resource.
func (w *world) wrapPlanner() {
	w.write(".", map[string]string{"terraform": fmt.Sprintf(`#!/bin/sh
world=%q root=${PWD##*/}
if [ "$1" = apply ]; then
  echo "$root" >>"$world/started"
  while [ -e "$world/hold" ]; do sleep 0.05; done
  if [ "$root" != job ] && [ -e "$world/fail-$root" ]; then echo "Error: out of order" >&2; exit 1; fi
fi
CHECKPOINT_DISABLE=1 GOGC=off exec %q "$@"
`, w.dir, w.planner)})
	w.check(os.Chmod(w.path("terraform"), 0o700))
}

// tagGreen reports whether the tip of main was green already.
func (w *world) tagGreen() bool {
	tip := forgetest.Must(w.repo.Head("main"))
	if slices.Contains(w.greens, tip) {
		return true
	}
	w.greens = append(w.greens, tip)
	w.check(w.repo.CreateTags(w.forge.User("bot"), tip, "ci/green/"+tip))
	return false
}

func (w *world) apply(s step) *fault {
	if len(w.judge.landed) == 0 || w.settled && w.exit == 0 {
		return nil
	}
	o := outcome{retry: w.tagGreen(), before: w.states()}
	report := w.newReport()
	cmd := w.job("main", "ci", "run", "apply", "--output", report)
	var out string
	switch s.verb {
	case applyCanceled:
		out, o.exit = w.interrupt(cmd, func() {
			o.canceled = true
			w.check(cmd.Process.Signal(os.Interrupt))
		})
	case applyRevoked:
		out, o.exit = w.interrupt(cmd, func() {
			if gate := w.newestGate(); gate != "" && w.typed(outsider, strings.Fields("revoke "+gate)...) {
				o.revokedGate, o.started = gate, w.lines("started")
			}
			w.check(os.Remove(w.path("hold")))
		})
	case applyFailing:
		w.write(".", map[string]string{"fail-" + s.root: ""})
		out, o.exit = w.run(cmd)
		o.failing, o.broken = s.root, slices.Contains(w.lines("started"), s.root)
	default:
		out, o.exit = w.run(cmd)
	}
	o.after, o.ran, o.left = w.states(), w.lines("ran"), map[string]plan{}
	o.tried, o.positions, o.tip = w.lines("started"), w.positions(), len(w.greens)
	for _, name := range []string{"ran", "started", "hold", "fail-" + s.root} {
		w.check(os.RemoveAll(w.path(name)))
	}
	for _, root := range roots {
		o.left[root] = w.plan(w.main, root)
	}
	f := cmp.Or(w.judge.applied(o), w.explained(o))
	w.exit, w.settled = o.exit, o.exit == 0
	gate, alone := w.offered(out, report, w.main)
	if gate != nil {
		w.waiting, w.alone, w.settled = gate, alone, o.exit == 0 || o.exit == 3 && o.revokedGate == ""
	}
	if f == nil && w.judge.byRoot {
		f = missingLine(gate, alone)
	}
	return f
}

// applyOld repeats an overtaken job. Once a root is past its commit, it must change nothing.
func (w *world) applyOld() *fault {
	old := len(w.greens) - 1 // as a position
	if old < 2 || !slices.ContainsFunc(roots, func(root string) bool { return w.judge.positions[root] > old }) {
		return nil
	}
	before := w.states()
	w.run(w.job("main", "ci", "run", "apply", "--head", w.greens[old-1], "--output", w.newReport()))
	after, positions := w.states(), w.positions()
	for _, root := range roots {
		if done := difference(before[root], after[root]); len(done) > 0 || positions[root] < w.judge.positions[root] {
			return &fault{backwards, fmt.Sprintf("%s, by an older job: %v", root, done)}
		}
	}
	return nil
}

// missingLine requires a line for all waiting roots and one for each. A round, or a single root, has one line.
func missingLine(all *offer, alone map[string]*offer) *fault {
	switch {
	case all == nil && len(alone) > 0:
		return &fault{noLine, "for all waiting roots"}
	case all != nil && len(all.plans) > 1 && len(alone) != len(all.plans) && !strings.Contains(all.gate, "-round-"):
		return &fault{noLine, "for each waiting root"}
	}
	return nil
}

func (w *world) lines(name string) []string {
	return strings.FieldsFunc(string(w.read(name)), func(r rune) bool { return r == '\n' })
}

func (w *world) newestGate() string {
	for _, a := range slices.Backward(w.judge.approvals) {
		if !a.revoked && (a.pull == nil || a.pull.landed != 0) {
			return a.gate
		}
	}
	return ""
}

var firstCPU = regexp.MustCompile(`Cpus_allowed_list:\s*(\d+)`)

// interrupt runs a job, and calls act while its first root is held, if one starts. The job gets one
// processor, so that chant applies one root at a time and the others have not started.
func (w *world) interrupt(cmd *exec.Cmd, act func()) (string, int) {
	cpu := firstCPU.FindSubmatch(forgetest.Must(os.ReadFile("/proc/self/status")))[1]
	cmd.Path, cmd.Args = w.taskset, append([]string{w.taskset, "-c", string(cpu)}, cmd.Args...)
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	w.write(".", map[string]string{"hold": ""})
	w.check(cmd.Start())
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	for len(done) == 0 && len(w.lines("started")) == 0 {
		time.Sleep(20 * time.Millisecond)
	}
	if len(done) == 0 {
		act()
	}
	<-done
	return w.logged(cmd, out.String())
}

// finish does what chant asks for until the apply is complete. That may take a retry after a
// failure or a cancel, and an approval for the commit and for each root. If separately is set,
// it prefers the lines of single roots.
func (w *world) finish(separately bool) *fault {
	if len(w.judge.landed) == 0 {
		return nil
	}
	tries := len(roots) + 3
	if w.judge.byRoot {
		tries++ // the job after an approval is not a retry
	}
	for range tries {
		if !w.settled {
			if f := w.apply(step{verb: apply}); f != nil {
				return f
			}
		}
		if w.exit == 0 {
			return nil
		}
		// A job that found only an ineligible approval does not repeat the line.
		justPrinted, lines := w.settled, []*offer{w.waiting}
		if separately && len(w.alone) > 0 {
			lines = nil
			for _, root := range roots {
				lines = append(lines, w.alone[root])
			}
		}
		for _, line := range lines {
			if w.exit == 3 && line != nil && !w.approveAll(line, step{who: outsider, withOwner: w.judge.rules, waiver: owner}) && justPrinted {
				return &fault{deadEnd, "chant refused the approve line that it printed"}
			}
		}
	}
	return &fault{deadEnd, "approvals and retries do not complete the apply"}
}
