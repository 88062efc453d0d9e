//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/examples"
)

func TestTheMixedExampleNeedsARoundOnlyForItsHole(t *testing.T) {
	t.Parallel()
	aws, cluster := cfntest.Start(t), testenv.StartKubernetes(t)
	credentials := func() string {
		name := filepath.Join(t.TempDir(), "credentials")
		if err := os.WriteFile(name, []byte(strings.Join(append(aws.Env(), "KUBECONFIG="+cluster.Kubeconfig(t, "admin", "default")), "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	w := newWorld(t, project{groups: true}, settings{more: fmt.Sprintf("credentials: [{repository: acme/infra, env: prod, plan: {file: %q}, apply: {file: %q}}]\n", credentials(), credentials())})
	files := must(examples.Files("mixed"))(t)
	config := strings.Replace(files["chant.config.json"], `"binary": "terraform"`, fmt.Sprintf(`"binary": %q`, filepath.Base(w.Terraform)), 1)
	files["chant.config.json"] = regexp.MustCompile(`"roots/(\w+)"`).ReplaceAllString(config, `$0, "backendConfig": {"path": "`+w.StateFile("${1}")+`"}`)
	deployed := func(want string) {
		t.Helper()
		host, _ := w.Applied("data", "database")
		objects := cluster.Kubectl(t, "get", "configmap", "web", "--ignore-not-found", "--output=jsonpath={.metadata.managedFields[0].manager}")
		if got := strings.TrimSpace(host + " " + aws.Property("api", "Database", "Value") + " " + objects); got != want || len(aws.Leftovers()) > 0 {
			t.Fatalf("deployed %q, want %q; left %q\n%s", got, want, aws.Leftovers(), w.shown())
		}
	}
	w.start()
	pr := w.propose("mixed", files)
	must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))(t)
	w.approved(pr)
	for _, want := range []string{"one group", "/api/database", "re-checked on apply"} {
		if !strings.Contains(w.note(pr), want) {
			t.Errorf("the note lacks %q:\n%s", want, w.note(pr))
		}
	}
	deployed("")
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitRound(pr, "pr-apply-round-")
	deployed("db.example.test db.example.test:5432")
	w.approveRound(pr, merge, regexp.MustCompile(`pr-apply-round-\d+`).FindString(w.Repo.Status(pr.Head(), "chant/apply").Description))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 4 members")
	deployed("db.example.test db.example.test:5432 chant:api-web")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times, want once for the group", n)
	}
}
