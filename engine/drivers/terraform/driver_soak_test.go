//go:build soak

package terraform

import (
	"os"
	"testing"
)

func TestALocalModuleBesideTheRootAndAFreshCheckoutAtApply(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"roots/net/main.tf": backend + "module \"m\" {\n  source = \"../../modules/m\"\n}\noutput \"m\" {\n  value = module.m.v\n}\n",
		"modules/m/main.tf": "resource \"terraform_data\" \"d\" {\n  input = file(\"${path.module}/text\")\n}\noutput \"v\" {\n  value = terraform_data.d.output\n}\n",
		"modules/m/text":    "from the module",
	}
	s := newSite(t, files)
	d := s.driver()
	p := s.plan(d)
	fresh := shortDir(t)
	s.write(fresh, files)
	p.Target.Worktree, p.Target.ProjectDir = fresh, fresh
	if err := os.RemoveAll(s.checkout); err != nil {
		t.Fatal(err)
	}
	if out := s.apply(d, p); text(out.Outputs["m"].Value) != `"from the module"` {
		t.Errorf("outputs %v", out.Outputs)
	}
}
