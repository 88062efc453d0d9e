//go:build e2e || soak

package terraform

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// publish commits files to a module's repository.
func (s *site) publish(repo string, files map[string]string) {
	s.write(repo, files)
	for _, args := range []string{"init -q -b main", "add -A", "-c user.name=dev -c user.email=dev@example.com commit -q --allow-empty -m Module"} {
		gittest.Run(s.t, repo, strings.Fields(args)...)
	}
}

// checkMovingModule checks that a download's hash follows the module's files and nothing else.
func (s *site) checkMovingModule(repo, name string, downloads func() []plans.Download) {
	s.t.Helper()
	first := downloads()
	if len(first) != 1 || first[0].Name != name || first[0].Pinned {
		s.t.Fatalf("the downloads are %+v", first)
	}
	s.publish(repo, nil)
	if diff := cmp.Diff(first, downloads()); diff != "" {
		s.t.Errorf("the same files give another hash (-first +second):\n%s", diff)
	}
	s.publish(repo, map[string]string{"scripts/run.sh": "unreviewed"})
	if got := downloads(); got[0].Content == first[0].Content {
		s.t.Error("another script beside the module gives the same hash")
	}
}

func TestADownloadedModuleIsEvidence(t *testing.T) {
	t.Parallel()
	repo := shortDir(t)
	call := `module "m" { source = "git::file://` + repo + `//mod?ref=main" }`
	files := groupRoots()
	files["roots/net/module.tf"] = call
	s := newSite(t, files)
	s.publish(repo, map[string]string{"mod/main.tf": `resource "terraform_data" "x" {}`, "scripts/run.sh": "reviewed"})
	readable := func(c *Config) { c.ReadOnly = []string{repo} }
	d, g := s.driver(readable), s.grouper(readable)
	s.checkMovingModule(repo, "module.m", func() []plans.Download { return s.replan(d).Evidence.Downloads })

	alone := s.replan(d)
	if len(alone.Warnings) != 1 || !strings.HasPrefix(alone.Warnings[0], "Not pinned: module.m.") {
		t.Errorf("the warnings are %q", alone.Warnings)
	}
	members := s.planGroup(g, s.netAndApp()).Members
	if diff := cmp.Diff(alone.Evidence.Downloads, members[0].Evidence.Downloads); diff != "" || len(members[1].Evidence.Downloads) > 0 {
		t.Errorf("in a group (-alone +grouped):\n%s\nthe other member has %v", diff, members[1].Evidence.Downloads)
	}
}
