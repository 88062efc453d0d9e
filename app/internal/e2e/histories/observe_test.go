//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/forges/forgetest"
)

func (w *world) states() map[string]state {
	states := map[string]state{}
	for _, root := range roots {
		states[root] = forgetest.Must(parseState(w.read(stateFile(root))))
	}
	return states
}

// observe completes an outcome with what a job has left on the machine, and removes those traces.
func (w *world) observe(o *outcome, exit int) {
	o.exit, o.after, o.ran, o.tried = exit, w.states(), w.lines("ran"), w.lines("started")
	o.checked, o.unhealthy = w.read("checked") != nil, w.read("unhealthy") != nil
	for _, name := range []string{"ran", "started", "hold", "checked", "fail-" + o.failing} {
		w.check(os.RemoveAll(w.path(name)))
	}
}

// configure writes a tree for plain Terraform, and gets a root's modules. Any version will do, since all plan the same.
func (m machine) configure(planner string, t tree, root string) {
	m.write("judge", t.files(m.dir))
	if root == "job" && t["module"] != 0 || slices.Contains(moduleUsers, root) {
		m.must("judge/"+root, planner, "get")
	}
}

// plan asks Terraform, not chant, what a tree would do to the current state of a root.
func (w *world) plan(t tree, root string) plan { return w.planWith(t, root, "") }

// planWith gives app a zone in place of the one in the state of net, unless that is "".
func (w *world) planWith(t tree, root, zone string) plan {
	inputs, states := tree{}, w.states()
	if !t.declares(root) {
		return difference(states[root], nil)
	}
	for name := range t.since(nil) {
		if t.reads(root, name) {
			inputs[name] = t[name]
		}
	}
	key := fmt.Sprint(root, zone, inputs, string(w.read(stateFile(root))))
	if root == "app" {
		key += fmt.Sprint(states["net"][outputPrefix+"zone"])
	}
	w.mu.Lock()
	p, ok := w.plans[key]
	w.mu.Unlock()
	if ok {
		return p
	}
	dir := "judge/" + root
	w.configure(w.planner, t, root)
	if zone != "" {
		w.write(dir, map[string]string{"main.tf": site(zone)})
	}
	w.must(dir, w.planner, "plan", "-lock=false", "-out=plan", "-state="+w.path(stateFile(root)))
	p = forgetest.Must(parsePlan(w.must(dir, w.planner, "show", "-json", "plan")))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.plans[key] = p
	return p
}

// An offer is a plan that chant offered for approval, with the arguments that approve it.
type offer struct {
	showing

	args []string
}

var approveLine = regexp.MustCompile(`chant (approve \S+ \S+ --plan [^;\n]*)`)

func approveLines(out string) (lines [][]string) {
	for _, line := range approveLine.FindAllStringSubmatch(out, -1) {
		lines = append(lines, strings.Fields(strings.NewReplacer("--approver <you>", "", "WHY", "outage").Replace(line[1])))
	}
	return lines
}

var rootGate = regexp.MustCompile(`-(root|hotfix)-(\w+)\.`)

// offers are the approve commands in a job's output: the last one for all roots, those of single roots, and that of a
// hotfix.
type offers struct {
	all, hotfix *offer
	alone       map[string]*offer
}

// offered reads a job's output. Of chant's report it uses only the names of the roots, and which have no plan.
func (w *world) offered(e env, out, report string, t tree) offers {
	found := offers{alone: map[string]*offer{}}
	var args []string
	for _, words := range approveLines(out) {
		switch gate := rootGate.FindStringSubmatch(words[2]); {
		case gate == nil || !slices.Contains(roots, rootNamed(gate[2])):
			args = words
		case gate[1] == "hotfix":
			found.hotfix = w.show(e, words, t, gate[2:])
		default:
			found.alone[rootNamed(gate[2])] = w.show(e, words, t, gate[2:])
		}
	}
	if args != nil {
		names, holes := w.shownRoots(e, report, args)
		found.all = w.show(e, args, t, names)
		if slices.Contains(holes, "app") { // chant showed no plan for app, so ignore net's new output
			found.all.plans["app"] = w.plan(t, "app")
		}
	} else if len(found.alone) == 1 { // the only waiting root needs no second approve command
		found.all = slices.Collect(maps.Values(found.alone))[0]
	}
	for _, o := range append(slices.Collect(maps.Values(found.alone)), found.all, found.hotfix) {
		if o != nil {
			o.denied = waiveWords.MatchString(out)
		}
	}
	return found
}

func (w *world) shownRoots(e env, report string, args []string) (names, holes []string) {
	type shown struct {
		Gate    string
		Members []struct {
			Member string
			Holes  []json.RawMessage
		}
	}
	read := func(dir, name string) []byte {
		return w.read(filepath.Join(forgetest.Must(filepath.Rel(w.dir, dir)), name))
	}
	var document shown
	if w.judge.byRoot && strings.HasPrefix(args[1], "green-") && (args[2] == e.gate() || rootGate.MatchString(args[2])) { // the gate has only the waiting roots
		var apply struct{ Rounds []shown }
		w.check(json.Unmarshal(read(report, "pr-apply.json"), &apply))
		if i := slices.IndexFunc(apply.Rounds, func(r shown) bool { return r.Gate == args[2] }); i >= 0 {
			document = apply.Rounds[i]
		}
	} else {
		if i := slices.Index(args, "--from"); i >= 0 {
			report = args[i+1]
		}
		w.check(json.Unmarshal(read(report, "change-set.json"), &document))
	}
	for _, m := range document.Members {
		names = append(names, m.Member)
		if len(m.Holes) > 0 {
			holes = append(holes, m.Member)
		}
	}
	return names, holes
}

// show plans the named roots. It ignores the names of commands.
func (w *world) show(e env, args []string, t tree, names []string) *offer {
	s := showing{gate: args[1] + " " + args[2], env: e, made: w.judge.tick(), plans: map[string]plan{}, code: map[string][]string{}}
	s.commit, s.changesRules = t, slices.Contains(names, "(rules)")
	for _, name := range names {
		root := rootNamed(name)
		if !slices.Contains(e.roots(), root) {
			continue
		}
		zone := "" // app sees a new zone only if net is planned too
		if root == "app" && t["unlinked"] == 0 && (slices.Contains(names, "net") || strings.HasPrefix(args[1], "green-")) {
			zone = w.plan(t, "net")[outputPrefix+"zone"].after[""]
		}
		s.plans[root] = w.planWith(t, root, zone)
		s.code[root] = []string{fmt.Sprint("script ", t["script"])}
		if t["module"] != 0 {
			s.code[root] = append(s.code[root], fmt.Sprint("module ", w.module))
		}
	}
	s.effects = maps.Clone(s.plans)
	return &offer{s, args}
}
