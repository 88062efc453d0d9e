//go:build e2e || soak

package histories

import (
	"fmt"
	"os"
	"strconv"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// A suite holds what histories share.
type suite struct {
	chant, planner, taskset string
	template                string // the first states and the module's repository

	tally tally

	mu     sync.Mutex
	plans  map[string]plan // by configuration and states
	shrunk map[rule]bool
}

func newSuite(t *testing.T) *suite {
	t.Helper()
	s := &suite{
		chant: os.Getenv("HISTORIES_CHANT"), planner: testenv.Planner(t), taskset: testenv.Program(t, "taskset"),
		template: t.TempDir(), plans: map[string]plan{}, shrunk: map[rule]bool{},
	}
	if s.chant == "" {
		s.chant = testenv.Chant(t)
	}
	m := machine{t, s.template}
	m.write(".", map[string]string{".terraformrc": "", ".gitconfig": "[user]\nname = ci\nemail = ci@example.test\n[maintenance]\nauto = false\n"})
	for _, root := range roots {
		if first := (tree{staged: 1}); first.declares(root) {
			m.configure(s.planner, first, root)
			m.must("judge/"+root, s.planner, "apply", "-auto-approve", "-state="+m.path(stateFile(root)))
		}
	}
	m.must(".", "git", "init", "-q", "--template=", "-b", "versions", "module")
	for i, text := range moduleVersions {
		m.write("module", map[string]string{"main.tf": text})
		m.must("module", "git", "add", ".")
		m.must("module", "git", "commit", "-qm", "Change the module")
		m.must("module", "git", "tag", fmt.Sprint("v", i))
	}
	m.must("module", "git", "branch", "main", "v0")
	return s
}

// try plays the history of a seed. Only the first failure of each rule is shrunk, which is slow.
func (s *suite) try(t *testing.T, seed uint64) {
	t.Helper()
	h := generate(seed)
	f, seconds, log := s.play(t, h)
	s.tally.add(seconds)
	t.Log(seconds)
	if f == nil {
		if len(seconds[noReason]) > 0 {
			t.Logf("%s\n%s", h, log)
		}
		return
	}
	s.mu.Lock()
	first := !s.shrunk[f.rule]
	s.shrunk[f.rule] = true
	s.mu.Unlock()
	if first {
		h = shrink(h, int(setting("HISTORIES_SHRINK", 20)), func(shorter history) bool {
			again, _, itsLog := s.play(t, shorter)
			if again == nil || again.rule != f.rule {
				return false
			}
			f, log = again, itsLog
			return true
		})
	}
	t.Errorf("seed %d: %s: %s\n%s\nrepeat it: RAPID_SEED=%[1]d HISTORIES=1 go test -tags soak ./app/internal/e2e/histories\n\n%[5]s",
		seed, f.rule, f.detail, h, log)
}

func setting(name string, fallback uint64) uint64 {
	if text := os.Getenv(name); text != "" {
		return forgetest.Must(strconv.ParseUint(text, 10, 64))
	}
	return fallback
}

// onlyCounts reports whether needless second approvals are counted instead of failing the history.
func onlyCounts() bool { return setting("HISTORIES_COUNT_NEEDLESS", 0) == 1 }
