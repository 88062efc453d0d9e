//go:build soak

package scenarios_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// The test edits a file that the root reads, as a data source might return something new each time.
func TestAValueThatKeepsChangingIsNamedAfterOneUselessApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`}, withTerraform)
	w.react = server(w)
	file := filepath.Join(w.dir, "nonce")
	next := func(value string) { w.check(os.WriteFile(file, []byte(value), 0o600)) }
	next("one")
	p := w.open(w.forge.User("bob"), "nonce", map[string]string{
		"roots/a/main.tf": localBackend + fmt.Sprintf(`resource "terraform_data" "service" { input = { nonce = file(%q) } }`, file),
	})
	w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
	w.noted(p, "prod", "Merge when ready")

	next("two")
	w.merge(p)
	w.noted(p, "prod", "Once approved")
	line := w.line(p, "prod", "green-")

	next("three")
	w.say(p, remark{"alice", line, counted("")})
	body := w.noted(p, "prod", "**Next:** Merge a pull request that adds the `volatile` setting")
	w.lacks(body, "Once approved")
	deliver(w, "volatile", withAdvice(w, body))
	w.status(p, "chant/apply", "success", "applied")
}

func TestValuesComputedFromThePlansTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod"`}, withTerraform)
	w.react = server(w)
	p := w.open(w.forge.User("bob"), "timed", map[string]string{"roots/a/main.tf": localBackend + `
locals { now = plantimestamp() }
resource "terraform_data" "digits" { input = formatdate("YYYYMMDDhhmmss", local.now) }
resource "terraform_data" "hashed" { input = md5(local.now) }
resource "terraform_data" "fixed" { input = "2020" }
`})
	w.noted(p, "prod", "differ in every plan:** `terraform_data.digits.input`. ")
	w.noted(p, "prod", "may reach `terraform_data.hashed.input`. ")
}
