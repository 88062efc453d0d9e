//go:build e2e || soak

package histories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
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

// plan asks Terraform, not chant, what a tree would do to the current state of a root.
func (w *world) plan(t tree, root string) plan {
	inputs, states := tree{}, w.states()
	for name := range t.since(nil) {
		if t.reads(root, name) {
			inputs[name] = t[name]
		}
	}
	key := fmt.Sprint(root, inputs, string(w.read(stateFile(root))))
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
	w.write("judge", t.files(w.dir))
	if inputs["module"] != 0 {
		w.must(dir, w.planner, "get") // any version will do, since all plan the same
	}
	w.must(dir, w.planner, "plan", "-lock=false", "-out=plan", "-state="+w.path(stateFile(root)))
	p = forgetest.Must(parsePlan(w.must(dir, w.planner, "show", "-json", "plan")))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.plans[key] = p
	return p
}

// An offer is a showing with the arguments that approve it.
type offer struct {
	showing

	args []string
}

var approveLine = regexp.MustCompile(`chant (approve \S+ \S+ --plan [^;\n]*)`)

var rootGate = regexp.MustCompile(`-root-(\w+)\.`)

// offered returns the last plan that a job's output asks to approve, or nil, and the lines that
// approve one root each. Of chant's report it uses only the names of the roots.
func (w *world) offered(out, report string, t tree) (all *offer, alone map[string]*offer) {
	alone = map[string]*offer{}
	var args []string
	for _, line := range approveLine.FindAllStringSubmatch(out, -1) {
		words := strings.Fields(strings.Replace(line[1], "--approver <you>", "", 1))
		if root := rootGate.FindStringSubmatch(words[2]); root != nil && slices.Contains(roots, root[1]) {
			alone[root[1]] = w.show(words, t, root[1:])
		} else {
			args = words
		}
	}
	if args != nil {
		all = w.show(args, t, w.shownRoots(report, args))
	} else if len(alone) == 1 { // the only waiting root needs no second line
		all = slices.Collect(maps.Values(alone))[0]
	}
	return all, alone
}

func (w *world) shownRoots(report string, args []string) (names []string) {
	type shown struct {
		Gate    string
		Members []struct{ Member string }
	}
	read := func(dir, name string) []byte {
		return w.read(filepath.Join(forgetest.Must(filepath.Rel(w.dir, dir)), name))
	}
	var document shown
	if w.judge.byRoot && strings.HasPrefix(args[1], "green-") && (args[2] == "pr-apply" || rootGate.MatchString(args[2])) { // the gate has only the waiting roots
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
	}
	return names
}

func (w *world) show(args []string, t tree, shown []string) *offer {
	s := showing{gate: args[1] + " " + args[2], made: w.judge.tick(), plans: map[string]plan{}, code: map[string][]string{}}
	for _, root := range shown {
		s.plans[root] = w.plan(t, root)
		s.code[root] = []string{fmt.Sprint("script ", t["script"])}
		if t["module"] != 0 {
			s.code[root] = append(s.code[root], fmt.Sprint("module ", w.module))
		}
	}
	return &offer{s, args}
}

// positions returns each root's commit on the ledger, as a count of green commits. It is 0 for none.
func (w *world) positions() map[string]int {
	if !w.judge.byRoot {
		return nil
	}
	var applied struct {
		Commit string
		Ahead  map[string]string
	}
	for _, file := range []string{"prod.json", "prod.base.json"} {
		if text, err := w.command(".", "git", "--git-dir", w.repo.Dir(), "show", "chant/lifecycle:_green-applies/"+file).Output(); err == nil {
			w.check(json.Unmarshal(text, &applied))
			break
		}
	}
	positions := map[string]int{}
	for _, root := range roots {
		positions[root] = 1 + slices.Index(w.greens, cmp.Or(applied.Ahead[root], applied.Commit))
	}
	return positions
}
