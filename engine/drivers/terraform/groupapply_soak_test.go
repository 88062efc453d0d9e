//go:build soak

package terraform

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAGroupOfRootsThatWereAppliedAloneChangesOnlyWhatChanged(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	s := newSite(t, files)
	target := s.netAndApp()
	d := s.driver()
	for i, values := range []string{`{}`, `{"net":"10.0.0.0/8"}`} {
		s.apply(d, s.alone(target.Members[i], values))
	}
	lineages := []string{s.stateOf("net").Get("lineage").String(), s.stateOf("app").Get("lineage").String()}
	g := s.grouper()
	delete(target.Members[1].Target.Vars, "net")
	if p := s.planGroup(g, target); !p.NoChanges {
		t.Fatalf("the group has changes: %v", groupEntries(p))
	}
	s.write(s.checkout, map[string]string{"roots/net/net.auto.tfvars": `cidr = "10.9.0.0/16"` + "\n"})
	target.RunDir = shortDir(t)
	p := s.planGroup(g, target)
	want := []string{`app: update terraform_data.app["$${b}"]`, `app: update terraform_data.app["a"]`, "net: update terraform_data.net"}
	if diff := cmp.Diff(want, groupEntries(p)); diff != "" {
		t.Fatalf("planned (-want +got):\n%s", diff)
	}
	// A member's known values are planned as they would be for the root alone.
	net := s.alone(target.Members[0], `{}`)
	if diff := cmp.Diff(net.Part.Entries, p.Members[0].Part.Entries); diff != "" {
		t.Errorf("net (-alone +group):\n%s", diff)
	}
	if diff := cmp.Diff(net.Code, p.Members[0].Code); diff != "" {
		t.Errorf("the code of net (-alone +group):\n%s", diff)
	}
	out := s.applyGroup(g, p)
	if statuses(out) != "net applied, app applied" || text(out.Members[1].Outputs["apps"].Value) != `["${b} in 10.9.0.0/16","a in 10.9.0.0/16"]` {
		t.Errorf("%s: %+v", statuses(out), out)
	}
	for i, name := range []string{"net", "app"} {
		if got := s.stateOf(name).Get("lineage").String(); got != lineages[i] {
			t.Errorf("the lineage of %s was %s and is %s", name, lineages[i], got)
		}
	}
	s.noLeftovers()
}

// A resource that was removed from the code is destroyed with the provider configuration that its state names: the
// member's own, or the generated root's.
func TestAGroupDestroysWhatARootNoLongerHas(t *testing.T) {
	t.Parallel()
	const more = `
provider "terraform" {}
module "sub" { source = "./sub" }
resource "terraform_data" "old" {
  count = 2
}
`
	s := newSite(t, groupRoots())
	s.write(s.checkout, map[string]string{
		"roots/net/more.tf": more, "roots/net/sub/main.tf": "resource \"terraform_data\" \"in\" {}\n",
		"roots/app/more.tf": "resource \"terraform_data\" \"old\" {}\n",
	})
	g := s.grouper()
	s.applyGroup(g, s.planGroup(g, s.netAndApp()))
	if !strings.Contains(s.stateOf("net").String(), `"provider":"provider[\"terraform.io/builtin/terraform\"]"`) || strings.Contains(s.stateOf("net").String(), "m1") {
		t.Errorf("the state is %s", s.stateOf("net"))
	}
	s.write(s.checkout, map[string]string{"roots/net/more.tf": "provider \"terraform\" {}\n", "roots/app/more.tf": ""})
	p := s.planGroup(g, s.netAndApp())
	var destroyed []string
	for _, e := range groupEntries(p) {
		if strings.Contains(e, "delete") {
			destroyed = append(destroyed, e)
		}
	}
	want := []string{"app: delete terraform_data.old", "net: delete module.sub.terraform_data.in", "net: delete terraform_data.old[0]", "net: delete terraform_data.old[1]"}
	if diff := cmp.Diff(want, destroyed); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" || strings.Contains(s.stateOf("net").String(), "old") {
		t.Errorf("%s: %s", statuses(out), s.stateOf("net"))
	}
	s.noLeftovers()
}

func TestAGroupThatIsNotReadyDoesNotStart(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	p := s.planGroup(g, s.netAndApp())
	no := errors.New("its approval was revoked")
	p.Target.Ready = func() error { return no }
	if out, err := g.ApplyGroup(context.Background(), p, nil); !errors.Is(err, no) {
		t.Errorf("it gave %+v, %v", out, err)
	}
	s.noLeftovers()
	if _, found, err := g.RecoverGroup(context.Background(), p); found || err != nil {
		t.Errorf("an apply was found: %v, %v", found, err)
	}
	p.Target.Ready = nil
	if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
		t.Errorf("then %s", statuses(out))
	}
	if _, err := os.Stat(filepath.Join(s.checkout, layout.ComposeDir, "g1")); !os.IsNotExist(err) {
		t.Errorf("the generated root is left: %v", err)
	}
}

func TestAGroupsSwappedPlanIsRefusedAndAppliesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	target := s.netAndApp()
	p := s.planGroup(g, target)
	target.RunDir = shortDir(t)
	target.Members[1].Target.Vars["names"] = s.decode(`["other"]`)
	if err := os.Rename(s.planGroup(g, target).File, p.File); err != nil {
		t.Fatal(err)
	}
	if out, err := g.ApplyGroup(context.Background(), p, nil); err == nil || !strings.Contains(err.Error(), "root g1 was modified") {
		t.Errorf("it gave %+v, %v", out, err)
	}
	if !s.stateOf("net").IsAbsent() {
		t.Errorf("there is a state: %s", s.stateOf("net"))
	}
	s.noLeftovers()
}

func TestAGroupsPlanIsAppliedOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	g := s.grouper()
	p := s.planGroup(g, s.netAndApp())
	s.applyGroup(g, p)
	if _, err := g.ApplyGroup(context.Background(), p, nil); err == nil || !strings.Contains(err.Error(), "already used") {
		t.Errorf("a second apply gave %v", err)
	}
	out, found, err := g.RecoverGroup(context.Background(), p)
	if err != nil || !found || statuses(out) != "net applied, app applied" || text(out.Members[0].Outputs["cidr"].Value) != `"10.0.0.0/8"` {
		t.Errorf("recovered %s, %v, %v", statuses(out), found, err)
	}
}

func TestAGroupWhoseToolIsKilledGivesBackWhatItWroteAndSaysThatItMayBeLess(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	files := groupRoots()
	files["roots/app/main.tf"] = failing("kill -9 $PPID")
	s := newSite(t, files)
	// In a sandbox, Terraform is process 1 of its namespace, which no process inside can kill. So use none.
	none, err := exec.DetectWall(t.Context(), exec.WallNone)
	if err != nil {
		t.Fatal(err)
	}
	g := s.grouper(func(c *Config) { c.Wall = none })
	out := s.applyGroup(g, s.planGroup(g, s.netAndApp()))
	if !asKilled(t, out) || !out.Unknown || !strings.Contains(out.Error, "137") {
		t.Errorf("%s: %+v", statuses(out), out)
	}
	s.noLeftovers()
}
