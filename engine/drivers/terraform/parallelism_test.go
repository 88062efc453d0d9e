package terraform

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/project"
)

func TestParallelismIsNeverTheDefaultOnHCP(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		backend string
		limit   int
		want    string
	}{{"s3", 0, ""}, {"s3", 10, "10"}, {"cloud", 0, "11"}, {"cloud", 10, "9"}, {"cloud", 3, "3"}} {
		p := planner{tf: &runner{target: engine.Target{Root: project.Root{Parallelism: c.limit}}, config: rootconfig.Root{Backend: c.backend}}}
		args, err := p.planArgs()
		if _, got, _ := strings.Cut(strings.Join(args, " "), "-parallelism="); err != nil || got != c.want {
			t.Errorf("%+v: %q, %v", c, args, err)
		}
	}
}

func TestAGroupHasItsLowestParallelism(t *testing.T) {
	t.Parallel()
	grp := group{}
	for _, limit := range []int{0, 7, 3, 0} {
		grp.members = append(grp.members, &member{GroupMember: engine.GroupMember{Target: engine.Target{Root: project.Root{Parallelism: limit}}}})
	}
	if got := grp.parallelism(); got != 3 {
		t.Errorf("the group has %d", got)
	}
}

func TestARootSetsItsParallelism(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	s.write(s.checkout, map[string]string{"roots/net/main.tf": backend + `resource "terraform_data" "a" {
  provisioner "local-exec" { command = "cat /proc/$PPID/cmdline >` + s.state + `/arguments" }
}`})
	s.target.Root.Parallelism = 3
	d := s.driver()
	s.apply(d, s.plan(d))
	if args, err := os.ReadFile(filepath.Join(s.state, "arguments")); err != nil || !slices.Contains(strings.Split(string(args), "\x00"), "-parallelism=3") {
		t.Errorf("the apply had the arguments %q: %v", args, err)
	}
}
