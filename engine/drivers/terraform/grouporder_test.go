//go:build e2e || soak

package terraform

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// The subnet is a directory, which cannot be deleted while the server is in it. The server's root reads it only
// through a third one.
func TestAGroupDestroysAReadersResourcesFirst(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	subnet := filepath.Join(s.state, "subnet")
	roots := func(count int) map[string]string {
		object := func(path, create, destroy string) string {
			return fmt.Sprintf(`resource "terraform_data" "it" {
  count = %d
  input = %s
  provisioner "local-exec" {
    working_dir = path.module
    command     = "%s ${self.input}"
  }
  provisioner "local-exec" {
    when        = destroy
    working_dir = path.module
    command     = "%s ${self.input}"
  }
}
`, count, path, create, destroy)
		}
		return map[string]string{
			"roots/net/main.tf": backend + object(sandbox.QuoteHCL(subnet), "mkdir", "rmdir") + `output "ids" { value = terraform_data.it[*].output }`,
			"roots/mid/main.tf": backend + "variable \"ids\" { type = list(string) }\n" + `output "ids" { value = var.ids }`,
			"roots/app/main.tf": backend + "variable \"ids\" { type = list(string) }\n" + object(`"${var.ids[0]}/server"`, "touch", "sleep 1; rm"),
		}
	}
	g := s.grouper()
	for _, count := range []int{1, 0} {
		s.write(s.checkout, roots(count))
		out := s.applyGroup(g, s.planGroup(g, engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{
			s.member("net", ""), s.member("mid", "", reads("net", "ids", "ids")), s.member("app", "", reads("mid", "ids", "ids")),
		}}))
		if _, err := os.Stat(subnet); (err == nil) != (count == 1) {
			t.Fatalf("with count %d: %s; the subnet: %v\n%s", count, statuses(out), err, s.lines.text())
		}
	}
	s.noLeftovers()
}
