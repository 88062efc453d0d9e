//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"maps"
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

// tagGreen reports whether the tip of main was green already for an environment's job.
func (w *world) tagGreen(e env) bool {
	tip, p := forgetest.Must(w.repo.Head("main")), &w.pipelines[e]
	if !w.tagged[tip] {
		w.check(w.repo.CreateTags(w.forge.User("bot"), tip, "ci/green/"+tip))
		w.tagged.put(true, tip)
	}
	if slices.Contains(p.greens, tip) {
		return true
	}
	p.greens = append(p.greens, tip)
	return false
}

func (w *world) apply(s step) *fault {
	p := &w.pipelines[s.env]
	if len(w.judge.landed) == 0 || p.settled && p.exit == 0 {
		return nil
	}
	o := outcome{env: s.env, retry: w.tagGreen(s.env), before: w.states(), left: map[string]plan{}}
	report := w.newReport()
	cmd := w.job("main", "ci", "run", "apply", "--env", s.env.String(), "--output", report)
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
	w.observe(&o, o.exit)
	for _, root := range s.env.roots() {
		if !w.drifted[root] && !w.main.disables(root) { // a job need not plan drifted or disabled roots
			o.left[root] = w.plan(w.main, root)
		}
	}
	f := cmp.Or(w.judge.applied(o), w.explained(o))
	for later := range s.env {
		w.pipelines[later].settled = false
	}
	p.exit, p.settled = o.exit, o.exit == 0
	if o.exit == 0 {
		p.applied = w.main
	}
	lines := w.offered(s.env, out, report, w.main)
	p.hotfix = lines.hotfix
	if lines.all != nil {
		p.waiting, p.alone, p.settled = lines.all, lines.alone, o.exit == 0 || o.exit == 3 && o.revokedGate == ""
	}
	if f == nil && w.judge.byRoot {
		f = missingLine(lines.all, lines.alone)
	}
	return cmp.Or(f, w.judgeAsks(lines))
}

// judgeAsks names the reason for each approval that a job asks for.
func (w *world) judgeAsks(lines offers) (f *fault) {
	for _, line := range append(slices.Collect(maps.Values(lines.alone)), lines.all) {
		if line == nil {
			continue
		}
		for root, why := range w.judge.reasons(line.showing) {
			w.seconds.add(why, root)
			if why == noReason && !onlyCounts() {
				f = &fault{needless, root + " waits at " + line.gate}
			}
		}
	}
	return f
}

// applyOld repeats an overtaken job of prod. Once a root is past its commit, it must change nothing.
func (w *world) applyOld() *fault {
	greens := w.pipelines[prod].greens
	if len(greens) < 3 || !slices.ContainsFunc(baseRoots, func(root string) bool { return !w.judge.behind[root] }) {
		return nil
	}
	o := outcome{before: w.states()}
	_, exit := w.run(w.job("main", "ci", "run", "apply", "--env", "prod", "--head", greens[len(greens)-2], "--output", w.newReport()))
	w.observe(&o, exit)
	for _, root := range roots {
		if done := difference(o.before[root], o.after[root]); len(done) > 0 {
			return &fault{backwards, fmt.Sprintf("%s, by an older job: %v", root, done)}
		}
	}
	return nil
}

// missingLine requires an approve command for all waiting roots, and one for each. A round, or a single root, has only
// one.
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
		if !a.revoked && a.env == prod && a.path == greenApply && (a.pull == nil || a.pull.landed != 0) {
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

// finish ends the freezes and the failing check, and then completes each environment's apply.
func (w *world) finish(separately bool) *fault {
	if len(w.judge.landed) == 0 {
		return nil
	}
	w.operate(step{verb: mendCheck})
	for _, e := range w.main.envs() {
		for range 2 { // the environment's freeze, then those of its roots
			if slices.ContainsFunc(e.roots(), w.judge.isFrozen) {
				w.freeze(step{verb: unfreeze, env: e})
			}
		}
		if f := w.complete(e, separately); f != nil {
			return f
		}
	}
	return nil
}

// complete does what chant asks for until an apply is complete. That may take a retry after a failure or a cancel, and
// an approval for the commit and for each root. If separately is set, it prefers the approve commands of single roots.
func (w *world) complete(e env, separately bool) *fault {
	p, tries := &w.pipelines[e], len(baseRoots)+3
	if w.judge.byRoot {
		tries++ // the job after an approval is not a retry
	}
	for range tries {
		if !p.settled {
			if f := w.apply(step{verb: apply, env: e}); f != nil {
				return f
			}
		}
		if p.exit == 0 {
			return nil
		}
		// A job that found only an ineligible approval does not print the approve command again.
		justPrinted, lines := p.settled, []*offer{p.waiting}
		if separately && len(p.alone) > 0 {
			lines = nil
			for _, root := range roots {
				lines = append(lines, p.alone[root])
			}
		}
		for _, line := range lines {
			if p.exit == 3 && line != nil && !w.approveAll(line, step{who: outsider, withOwner: w.judge.rules, waiver: owner}) && justPrinted {
				return &fault{deadEnd, "chant refused the approve line that it printed"}
			}
		}
	}
	return &fault{deadEnd, "approvals and retries do not complete the apply of " + e.String()}
}
