//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/terraform/testprovider"
)

// inCloud is a root with a provider, and with a value that its stored plan masks.
func inCloud(cloud, name string) string {
	return plain("new") + fmt.Sprintf(`terraform {
  required_providers {
    probe = { source = %q }
  }
}
provider "probe" { cloud = %q }
resource "probe_target" "main" { name = %q }
output "login" {
  value = { password = "looks-like-one" }
}
`, testprovider.Source, cloud, name)
}

// partsDone counts in the logs, because the end of a plan deletes its parts.
func (f *fleet) partsDone(workers []string) (n int) {
	f.t.Helper()
	for _, name := range workers {
		n += len(partDone.FindAll(must(os.ReadFile(f.disk(name)+".log"))(f.t), -1))
	}
	return n
}

var partDone = regexp.MustCompile(`msg="job done" .* kind=part `)

func TestThePartsOfASharedPlanAreReusedWithTheSameCredentials(t *testing.T) {
	t.Parallel()
	const earlierRead = "an earlier plan read the cloud at"
	names := []string{"a", "b", "c", "d", "e"} // too many for one worker, so the plan is divided
	var p project
	for _, name := range names {
		p.roots = append(p.roots, root{name: name, tf: plain("old")})
	}
	var mirror testprovider.Mirror
	t.Cleanup(func() { must(0, mirror.Remove())(t) })
	f := newFleet(t, p, "providerMirror: "+must(mirror.Dir(t.Context()))(t)+`
credentials: [{repository: acme/infra, env: prod, plan: {env: {KEY: "env:PLAN_KEY"}}}]
`)
	cloud := filepath.Join(f.State, "cloud")
	must(0, os.Mkdir(cloud, 0o700))(t)
	change := map[string]string{}
	for _, name := range names {
		change["roots/"+name+"/main.tf"] = inCloud(cloud, name)
	}
	workers := []string{"one", "two"}
	f.run("front", "none")
	for _, name := range workers {
		f.run(name, "default", "PLAN_KEY=the-first-identity")
	}
	pr := f.propose("all", change)
	f.line(pr, opOf(pr))

	// push changes no input, and returns how often Terraform has planned for it.
	push := func(readme string) int {
		before := f.tool.runs("plan")
		head := must(f.Repo.Commit("all", map[string]string{"README.md": readme}, f.Bob))(t)
		f.awaitStatus(head, "chant/plan", "success", "")
		f.idle()
		return f.tool.runs("plan") - before
	}
	if n := push("Once.\n"); n != 0 || !strings.Contains(f.note(pr), earlierRead) {
		t.Errorf("a push without inputs took %d plans:\n%s", n, f.note(pr))
	}
	if n := f.partsDone(workers); n != 2*len(names) {
		t.Errorf("two plans had %d parts, want %d", n, 2*len(names))
	}
	evidence := f.texts(`SELECT convert_from(sources, 'UTF8')::json -> 'shown' ->> 'evidence' FROM plans ORDER BY id`)
	if len(evidence) != 2 || !strings.Contains(evidence[0], "password") {
		t.Fatalf("want two plans with a masked value in their evidence, got %q", evidence)
	}
	if diff := cmp.Diff(evidence[0], evidence[1]); diff != "" {
		t.Errorf("the reused plan has other evidence, so an approval would not cover its apply:\n%s", diff)
	}

	for _, name := range workers {
		f.processes[name].stop()
		f.run(name, "default", "PLAN_KEY=the-second-identity")
	}
	if n := push("Twice.\n"); n != len(names) || strings.Contains(f.note(pr), earlierRead) {
		t.Errorf("a push with other credentials took %d plans:\n%s", n, f.note(pr))
	}
}
