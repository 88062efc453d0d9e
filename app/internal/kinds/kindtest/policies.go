package kindtest

import (
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// policies checks that a policy can judge a plan by its change-set part.
func (s *suite) policies() {
	banned := s.plan(s.target("banned-value"))
	text := "banned-value"
	if s.ContentAddressed { // such a plan shows the value's hash instead
		text = fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	}
	for _, e := range banned.Part.Entries {
		if e.Type == "" || e.Lexicon != s.Kind.Lexicon {
			s.Errorf("a policy cannot select the entry %+v by its lexicon and type", e)
		}
	}
	if !s.denies(banned, text) || s.denies(s.plan(s.target("one")), text) {
		s.Errorf("a policy cannot tell which plan deploys %s", text)
	}
}

// denies runs a policy that refuses any part with some text.
func (s *suite) denies(p engine.Planned, text string) bool {
	s.Helper()
	sandbox, err := exec.DetectWall(s.Context(), exec.WallNone)
	s.check(err)
	rule := project.Rule{Name: "ban", Check: project.Check{ChangeSet: true, Command: `! grep -qF '` + text + `' "$PLAN_JSON"`, Timeout: time.Minute}}
	p.Target.Checks = []engine.Check{{Rule: rule, Dir: s.TempDir()}}
	s.check(terraform.Config{Wall: sandbox, TempDir: s.TempDir()}.RunChecks(s.Context(), p.Target, &p, s.sink))
	return p.Evidence != nil && len(p.Evidence.Objections) > 0
}
