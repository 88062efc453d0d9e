//go:build e2e || soak

package histories

import (
	"cmp"
	"os"
	"strings"
)

// operate does the steps that are no part of the pull request loop.
func (w *world) operate(s step) *fault {
	switch s.verb {
	case freeze, unfreeze:
		w.freeze(s)
	case breakCheck:
		w.write(".", map[string]string{"unhealthy": ""})
	case mendCheck:
		w.check(os.RemoveAll(w.path("unhealthy")))
	case tamper:
		w.tamper(s)
	case correctDrift:
		return w.correctDrift()
	case approveDrift:
		if w.correction != nil {
			w.approve(w.correction, s.who)
		}
	case deploy:
		return w.deploy(s.root)
	default:
		return w.apply(s)
	}
	return nil
}

func (w *world) freeze(s step) {
	names := append([]string{s.env.String()}, strings.Fields(w.main.nameOf(s.root))...)
	switch {
	case s.verb == freeze && w.typed(outsider, append([]string{"freeze", "--reason", "incident"}, names...)...):
		w.judge.freeze(s.env, s.root)
	case s.verb == unfreeze && w.typed(outsider, append([]string{"unfreeze"}, names...)...):
		w.judge.unfreeze(s.env, s.root)
	}
}

// tamper applies an edit with plain Terraform, if no job has left the environment half done.
func (w *world) tamper(s step) {
	p := &w.pipelines[prod]
	if p.applied == nil || p.exit != 0 || !p.applied.declares(s.root) {
		return
	}
	w.configure(w.planner, p.applied.with(s.edit), s.root)
	w.must("judge/"+s.root, w.planner, "apply", "-auto-approve", "-state="+w.path(stateFile(s.root)))
	w.drifted.put(true, s.root)
	w.judge.bypassed.put(w.judge.tick(), s.root)
}

func (w *world) correctDrift() *fault {
	p := &w.pipelines[prod]
	if p.applied == nil {
		return nil
	}
	o := outcome{path: correction, before: w.states(), left: map[string]plan{}}
	out, exit := w.run(w.job("main", "drift", "--env", "prod", "--apply"))
	w.observe(&o, exit)
	var drifted []string
	for _, root := range prod.roots() {
		left := w.plan(p.applied, root)
		if len(left) > 0 {
			drifted = append(drifted, root)
		}
		if p.exit == 0 { // otherwise the roots may be at different commits
			o.left[root] = left
		}
	}
	lines := approveLines(out)
	f := cmp.Or(w.judge.corrected(o, len(lines) > 0), w.explained(o))
	if len(lines) > 0 {
		w.correction = w.show(prod, lines[len(lines)-1], p.applied, drifted)
		w.correction.path = correction
	}
	return f
}

// deploy runs a root's component from the tip of main, green or not.
func (w *world) deploy(root string) *fault {
	if !w.main.declares(root) {
		return nil
	}
	o := outcome{path: manualRun, before: w.states()}
	_, exit := w.run(w.job("main", "run", "--env", "prod", "--components", w.main.nameOf(root)))
	w.observe(&o, exit)
	o.left = map[string]plan{root: w.plan(w.main, root)}
	w.unsettle()
	w.newChanges()
	w.judge.bypassed.put(w.judge.tick(), root)
	return w.judge.deployed(o, root)
}
