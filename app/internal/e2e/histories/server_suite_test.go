//go:build e2e || soak

package histories

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// A serverSuite holds what server histories share.
type serverSuite struct {
	chant, planner string
	template       string // the first states
	tally          tally
	firstCloud     firstCloud
}

func newServerSuite(t *testing.T) *serverSuite {
	t.Helper()
	s := &serverSuite{chant: os.Getenv("HISTORIES_CHANT"), planner: testenv.Planner(t), template: t.TempDir()}
	if s.chant == "" {
		s.chant = testenv.Chant(t)
	}
	s.firstCloud.dir = t.TempDir()
	t.Cleanup(func() { _ = s.firstCloud.mirror.Remove() })
	m := machine{t, s.template}
	m.write(".", map[string]string{".terraformrc": ""})
	for root, dir := range map[string]string{"prod-app": "envs/prod/app", "prod-db": "envs/prod/db", "dev-app": "envs/dev/app"} {
		files := newRoot(s.template, root, 0)
		delete(files, dir+"/backend.tf")
		if root == upstreamRoot {
			files[outputFile] = outputText
		}
		m.write("first", files)
		m.must("first/"+dir, s.planner, "apply", "-auto-approve", "-state="+m.path(stateFile(root)))
	}
	m.write("first", newReader(s.template))
	m.must("first/"+filepath.Dir(readerFile), s.planner, "init")
	m.must("first/"+filepath.Dir(readerFile), s.planner, "apply", "-auto-approve")
	m.write("first", newService(s.template))
	m.must("first/service", s.planner, "apply", "-auto-approve", "-state="+m.path(stateFile(firstTenant)), "-var=name="+firstTenant, "-var=size="+firstTenant+"/size=0")
	return s
}

// replay plays a stored history.
func (s *serverSuite) replay(t *testing.T, file string) {
	t.Helper()
	h, err := parseServerHistory(string(forgetest.Must(os.ReadFile(file))))
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	s.try(t, h, 0)
}

// try plays a history. If it fails, up to budget shorter ones are played.
func (s *serverSuite) try(t *testing.T, h serverHistory, budget int) {
	t.Helper()
	f, seconds, log := s.play(t, h)
	s.tally.add(seconds)
	t.Log(seconds)
	if f == nil {
		t.Log(log)
		return
	}
	h.moves = dropSteps(h.moves, budget, func(fewer []move) bool {
		again, _, itsLog := s.play(t, serverHistory{h.traits, fewer})
		if again == nil || again.rule != f.rule {
			return false
		}
		f = again
		log = itsLog
		return true
	})
	t.Errorf("%s: %s\n\nTo replay it, store these steps in testdata/server/soak/NAME.steps:\n\n%s\nWhat happened:\n\n%s", f.rule, f.detail, h, log)
}
