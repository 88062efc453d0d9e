//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// steps is a world that applies by root, and whose applies log themselves and can be held.
// Root app depends on db, which depends on net. Root web is unrelated.
type steps struct {
	*world

	dir  string
	told *receiver
}

// stepsUpstream has the roots that each one depends on, directly or not.
func stepsUpstream() map[string][]string {
	return map[string][]string{"net": nil, "db": {"net"}, "app": {"db", "net"}, "web": nil}
}

func newSteps(t *testing.T) *steps {
	t.Helper()
	const empty = "terraform {\n  backend \"local\" {}\n}\n"
	s := &steps{dir: t.TempDir(), told: newReceiver(t)}
	s.world = newWorld(t, project{
		envs: []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}},
		roots: []root{
			{name: "net", tf: empty}, {name: "db", tf: empty, after: []string{"net"}}, {name: "app", tf: empty, after: []string{"db"}}, {name: "web", tf: empty},
		},
	}, s.told.settings)
	t.Cleanup(func() { _ = os.RemoveAll(s.dir) }) // ends the held steps
	s.start()
	s.begin()
	s.watch.Busy = true
	return s
}

// open proposes steps, which are named like db-1.
func (s *steps) open(names ...string) *forgetest.Pull {
	s.t.Helper()
	files := map[string]string{}
	for _, name := range names {
		root, _, _ := strings.Cut(name, "-")
		script := fmt.Sprintf("cd %s; echo start %[2]s >>log; while [ -e hold-%[2]s ]; do sleep 0.05; done; echo end %[2]s >>log; "+
			"if [ -e fail-%[2]s ]; then rm fail-%[2]s; echo out of' 'quota; exit 1; fi", s.dir, name)
		files["roots/"+root+"/"+name+".tf"] = fmt.Sprintf("resource \"terraform_data\" %q {\n  provisioner \"local-exec\" {\n    command = %q\n  }\n}\n", name, script)
	}
	return s.propose(names[0], files)
}

// ship takes steps from a pull request to a green commit.
func (s *steps) ship(names ...string) change {
	s.t.Helper()
	pr := s.open(names...)
	s.approved(pr)
	return s.land(pr)
}

func (s *steps) land(pr *forgetest.Pull) change {
	s.t.Helper()
	commit := must(pr.Merge("merge", s.Alice))(s.t)
	s.green(commit)
	return change{pr, commit}
}

// set makes a step hold or fail.
func (s *steps) set(what, name string) {
	s.t.Helper()
	must(0, os.WriteFile(filepath.Join(s.dir, what+"-"+name), nil, 0o600))(s.t)
}

func (s *steps) release(name string) {
	s.t.Helper()
	must(0, os.Remove(filepath.Join(s.dir, "hold-"+name)))(s.t)
}

// events returns lines such as "start db-1".
func (s *steps) events() []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log")) // none yet
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}

func (s *steps) awaitEvent(event string) {
	s.t.Helper()
	s.await(event, func() bool { return slices.Contains(s.events(), event) })
}

// failures returns the failed events that have arrived.
func (s *steps) failures() []string {
	s.told.mu.Lock()
	defer s.told.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.told.events), func(e string) bool { return !strings.HasPrefix(e, "failed") })
}

func (s *steps) awaitPull(c change, state, text string) {
	s.t.Helper()
	s.awaitStatus(c.Head(), "chant/apply", state, text)
}

// finish waits until a commit is applied, and checks the whole history. want has each run of a step.
func (s *steps) finish(last change, want ...string) {
	s.t.Helper()
	s.watch.Busy = false
	s.awaitStatus(last.commit, "chant/apply", "success", "")
	if at := s.applied("prod"); at != last.commit {
		s.t.Errorf("the ledger has %s as applied, want %s", at, last.commit)
	}
	if started := s.checkOverlaps(); !slices.Equal(slices.Sorted(slices.Values(started)), slices.Sorted(slices.Values(want))) {
		s.t.Errorf("the steps %v ran, want %v", started, want)
	}
	s.audit()
}

// checkOverlaps fails if a step started beside one of the same or a related root. It returns the steps that started.
func (s *steps) checkOverlaps() (started []string) {
	s.t.Helper()
	running, upstream := map[string]bool{}, stepsUpstream()
	for _, event := range s.events() {
		verb, name, _ := strings.Cut(event, " ")
		root, _, _ := strings.Cut(name, "-")
		if delete(running, name); verb == "end" {
			continue
		}
		for step := range running {
			// One apply creates all the new resources of its root at once.
			if other, _, _ := strings.Cut(step, "-"); slices.Contains(upstream[root], other) || slices.Contains(upstream[other], root) {
				s.t.Errorf("%s started while %s was running: %v", name, step, s.events())
			}
		}
		running[name], started = true, append(started, name)
	}
	return started
}

func (s *steps) audit() {
	s.t.Helper()
	clone := s.t.TempDir()
	s.git("clone", "--quiet", ".", clone)
	cmd := osexec.CommandContext(s.ctx, testenv.Chant(s.t), "audit")
	cmd.Dir = clone
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Errorf("chant audit: %v\n%s", err, out)
	}
}
