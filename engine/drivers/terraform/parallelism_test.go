//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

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
