//go:build soak

package soundness_test

import (
	"strings"
	"testing"
)

// A sensitive output that another root reads as a plain variable is shown nowhere:
// planned with it as one group, by itself against the value that stands, or in a
// round.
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
			// By itself, against the value that stands.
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
