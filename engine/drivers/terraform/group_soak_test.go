//go:build soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
)

// A member may come after another that configures its providers, without reading.
func TestAMemberOfAGroupComesAfterAnotherThatItDoesNotRead(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	made := filepath.Join(s.state, "made")
	s.write(s.checkout, map[string]string{
		"roots/net/main.tf": backend + "provider \"terraform\" {}\nresource \"terraform_data\" \"net\" {\n  provisioner \"local-exec\" {\n    command     = \"touch " + made + "\"\n    working_dir = path.module\n  }\n}\n",
		"roots/app/main.tf": backend + "resource \"terraform_data\" \"app\" {\n  provisioner \"local-exec\" {\n    command     = \"test -f " + made + "\"\n    working_dir = path.module\n  }\n}\n",
	})
	target := engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{s.member("net", ""), s.member("app", "")}}
	target.Members[1].After = []string{"net"}
	g := s.grouper()
	if out := s.applyGroup(g, s.planGroup(g, target)); statuses(out) != "net applied, app applied" {
		t.Errorf("%s: %s", statuses(out), out.Error)
	}
}

func TestAGroupOfAWorkspaceKeepsItsStatesThere(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/net/main.tf"] = strings.ReplaceAll(files["roots/net/main.tf"], `input = var.cidr`, `input = "${var.cidr} ${terraform.workspace}"`)
	s := newSite(t, files)
	target := s.netAndApp()
	for i := range target.Members {
		root := &target.Members[i].Target.Root
		dir := filepath.Join(s.state, root.Name)
		root.Workspace, root.BackendConfig = "prod", map[string]string{"workspace_dir": dir}
		if err := os.MkdirAll(filepath.Join(dir, "prod"), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	g := s.grouper()
	p := s.planGroup(g, target)
	if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" || text(out.Members[0].Outputs["cidr"].Value) != `"10.0.0.0/8 prod"` || p.Members[0].Part.Member.Scope != "prod" {
		t.Errorf("%s: %+v", statuses(out), out)
	}
	if _, err := os.Stat(filepath.Join(s.state, "app", "prod", "terraform.tfstate")); err != nil {
		t.Error(err)
	}
}
