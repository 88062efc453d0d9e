//go:build soak

package soundness_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A sensitive output that another root reads as a plain variable is never shown, whether the reader is planned in a
// group, alone or in a round.
func TestASecretThatIsReadIsShownNowhere(t *testing.T) {
	t.Parallel()
	for _, groups := range []bool{true, false} {
		t.Run(map[bool]string{true: "in a group", false: "in a round"}[groups], func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, project{groups: groups, roots: []root{{name: "net", tf: keeper("one")}, {name: "app", tf: told, vars: readsFrom("net")}}}, settings{})
			w.start()
			pr := w.propose("two", map[string]string{"roots/net/main.tf": keeper("two"), "roots/app/main.tf": told + "# two\n"})
			w.approved(pr)
			merge := w.merged(pr, "merge")
			w.green(merge)
			if !groups {
				w.awaitRound(pr, "pr-apply-round-2")
				w.approveRound(pr, merge, "pr-apply-round-2")
			}
			w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
			// Plan the reader alone, with the output's current value.
			again := w.propose("three", map[string]string{"roots/app/main.tf": strings.Replace(told, "reads", "reads again", 1)})
			w.approved(again)
			w.green(w.merged(again, "merge"))
			w.awaitStatus(again.Head(), "chant/apply", "success", "applied")
			if got, _ := w.Applied("app", "service"); !strings.HasPrefix(got, "reads again "+secret) {
				t.Fatalf("app holds %q", got)
			}
			showsNowhere(w, secret)
		})
	}
	t.Run("through a remote state", hiddenValuesAreCompared)
}

// hiddenValuesAreCompared checks that sensitive values, which no note shows, are compared by their keyed hashes.
func hiddenValuesAreCompared(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{
		envs:  []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}},
		roots: []root{{name: "net", tf: keeper("one")}, {name: "app", tf: known("none")}},
	}, settings{})
	runs := filepath.Join(w.State, "runs")
	app := func(size, suffix, job string) map[string]string {
		return tf("app", w.stateReader("net", size)+fmt.Sprintf(`locals { pw = data.terraform_remote_state.up.outputs.value }
resource "terraform_data" "client" { input = "${upper(local.pw)}-%s" }
resource "terraform_data" "job" {
  triggers_replace = %q
  provisioner "local-exec" { command = "echo ${md5(local.pw)} >>%s" }
}
`, suffix, job, runs))
	}
	byHand := func(root, old, now string) {
		state := string(must(os.ReadFile(w.StateFile(root)))(t))
		if err := os.WriteFile(w.StateFile(root), []byte(strings.ReplaceAll(state, old, now)), 0o600); err != nil || !strings.Contains(state, old) {
			t.Fatalf("changing %s in %s: %v", old, root, err)
		}
	}
	w.start()
	w.delivers(w.propose("net", tf("net", keeper("two"))))
	w.delivers(w.propose("first", app(`"small"`, "one", "one")))

	// Another merge changes the plan's digest, so only the hashes can cover the hidden change.
	pr := w.propose("second", app(`"large"`, "two", "one"))
	w.awaitNote(pr, `"small"`)
	w.awaitNote(pr, `"large"`)
	w.approved(pr)
	merge := w.merged(pr, "merge")
	byHand("app", `"small"`, `"large"`)
	w.green(merge)
	w.endsWithoutApproval(pr)

	pr = w.propose("third", app(`"large"`, "three", "one"))
	w.approved(pr)
	merge = w.merged(pr, "merge")
	byHand("app", `-two"`, `-hand"`)
	w.green(merge)
	w.says(pr, w.asks(pr, merge, "the old value of `input` is hidden, and is not the approved one"))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")

	pr = w.propose("fourth", app(`"large"`, "three", "two"))
	w.approved(pr)
	merge = w.merged(pr, "merge")
	byHand("net", secret, secret+"rotated-")
	w.green(merge)
	w.asks(pr, merge, "reaches a provisioner of `terraform_data.job`, and has another value")
	if ran := must(os.ReadFile(runs))(t); bytes.Count(ran, []byte("\n")) != 1 {
		t.Errorf("the provisioner has run again:\n%s", ran)
	}
	showsNowhere(w, secret)
	if shown := w.shown() + w.git("log", "-p", "--all"); strings.Contains(shown, strings.ToUpper(secret)) {
		t.Errorf("a value that derives from the secret is shown:\n%s", shown)
	}
}
