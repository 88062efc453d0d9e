//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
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

// offered returns the last plan that a job's output asks to approve, or nil.
// Of chant's report it uses only the names of the roots.
func (w *world) offered(out, report string, t tree) *offer {
	lines := approveLine.FindAllStringSubmatch(out, -1)
	if lines == nil {
		return nil
	}
	args := strings.Fields(strings.Replace(lines[len(lines)-1][1], "--approver <you>", "", 1))
	if i := slices.Index(args, "--from"); i >= 0 {
		report = args[i+1]
	}
	var document struct{ Members []struct{ Member string } }
	w.check(json.Unmarshal(w.read(filepath.Join(forgetest.Must(filepath.Rel(w.dir, report)), "change-set.json")), &document))
	s := showing{gate: args[1] + " " + args[2], made: w.judge.tick(), plans: map[string]plan{}, code: map[string][]string{}}
	for _, m := range document.Members {
		s.plans[m.Member] = w.plan(t, m.Member)
		s.code[m.Member] = []string{fmt.Sprint("script ", t["script"])}
		if t["module"] != 0 {
			s.code[m.Member] = append(s.code[m.Member], fmt.Sprint("module ", w.module))
		}
	}
	return &offer{s, args}
}
