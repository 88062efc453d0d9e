package setup_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestRulesAreAddedOnlyWhereThereAreNone(t *testing.T) {
	t.Parallel()
	for kind, tt := range map[string]struct {
		start                             func(forgetest.Options) (*forgetest.Forge, error)
		branches, branchKey, tags, tagKey string
	}{
		"gitlab":  {forgetest.NewGitLab, "protected_branches", "name", "protected_tags", "name"},
		"forgejo": {forgetest.NewGitea, "branch_protections", "rule_name", "tag_protections", "name_pattern"},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			f, s := newForge(t, tt.start), newServer(t, "")
			check(t, f.apps.Protect(tt.branches, fmt.Sprintf(`[{%q: "chant/*"}]`, tt.branchKey)))
			check(t, f.apps.Protect(tt.tags, fmt.Sprintf(`[{%q: "*/release"}]`, tt.tagKey)))
			check(t, f.infra.Protect(tt.tags, fmt.Sprintf(`[{%q: "v*"}]`, tt.tagKey)))
			b := s.connect(s.link(), kind, f, f.Token(f.User("chant"))).submit("repository", "acme/infra") // no protection
			again := func(run int) *browser {
				s.awaitLog(serving, run)
				return b.open(s.newLink(false)).submit("externalUrl", s.url, "forge", "keep").submit("repository", "acme/infra", "repository", "acme/apps", "protect", "on")
			}
			again(1).shows(ok, "Protected the branch chant/lifecycle of acme/infra", "Protected the ci/ tags of acme/infra",
				"acme/apps: no rule was added for the branch", "acme/apps: no rule was added for the ci/ tags")
			again(2).shows(ok, "acme/infra: no rule was added for the branch", "acme/infra: no rule was added for the ci/ tags")
		})
	}
}

func TestALaterSetupRequiresAReviewInTheNewRepository(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitea), newServer(t, "")
	f.declare(f.infra)
	f.addRoots(f.apps)
	b := s.connect(s.link(), "forgejo", f, f.Token(f.User("chant"))).submit("repository", "acme/infra") // no protection
	s.awaitLog(serving, 1)
	b.open(s.newLink(false)).submit("externalUrl", s.url, "forge", "keep").shows(ok, `"review">`, `"reviewNew" checked`).
		submit("repository", "acme/infra", "repository", "acme/apps", "onboard", "on", "reviewNew", "on").shows(ok, "Protected the branch main of acme/apps")
	if strings.Contains(b.page, "main of acme/infra") {
		t.Errorf("the declined rule was added:\n%s", b.page)
	}
}
