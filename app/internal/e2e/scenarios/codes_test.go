//go:build e2e || soak

package scenarios_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

var shortLine = regexp.MustCompile(`(?m)^chant approve \w{8}( --reason WHY)?$`)

// code returns the first short approve line of a note.
func code(w *world, p *forgetest.Pull, env string) string {
	w.t.Helper()
	line := shortLine.FindString(w.noted(p, env, "\nchant approve "))
	if line == "" {
		w.t.Fatal("the note has no short code")
	}
	return line
}

func TestShortCodes(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{byRoot})
	w.react = server(w)
	p := w.propose("a", "second")
	outdated := code(w, p, "prod")
	forgetest.Must(p.Push(root("a", "third"), w.forge.User("bob")))
	w.pushed(p)
	current := code(w, p, "prod")
	other := w.propose("b", "second")
	w.say(p, remark{"alice", outdated, refused(`"third"`)}, remark{"alice", code(w, other, "prod"), refused(current)}, remark{"reader", current, refused("write permission")})
	w.say(p, remark{"alice", "chant approve 123", refused("not the code of a plan")})

	t.Log("after the merge, a code outlasts an unrelated merge")
	w.merge(p)
	w.noted(p, "prod", "chant approve green-")
	atGate := code(w, p, "prod")
	w.say(p, remark{"alice", current, refused(atGate)})
	w.merge(other)
	w.noted(other, "prod", "chant approve green-")
	w.say(p, remark{"alice", "chant approve " + strings.ToUpper(strings.TrimPrefix(atGate, "chant approve ")), counted("")})
	w.noted(p, "prod", ": applied")
	w.holds("a", "third")
	w.holds("b", "first")
}

func TestPressingApproveAgainCountsForThePlanInTheReply(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{byRoot + `, "approveOnReview": true, "blockMerge": true`})
	w.react = server(w)
	p := w.propose("a", "second")
	replan := func(drifted string) {
		w.check(os.WriteFile(w.state("a"), []byte(`"`+drifted+`"`), 0o600))
		w.say(p, remark{"bob", "chant plan", counted("")})
		w.noted(p, "prod", drifted)
	}
	review := func(login, wantStatus string) {
		w.forge.Advance(2 * time.Second)
		forgetest.Must(w.forge.As(w.forge.User(login)).Review(p, "APPROVE", ""))
		w.status(p, "chant/plan", wantStatus, "")
	}
	w.noted(p, "prod", "Press **Approve**")
	replan("drifted")
	review("alice", "pending")
	if !slices.ContainsFunc(w.repo.Comments(p.Number), func(c forgetest.Comment) bool {
		return strings.Contains(c.Body, "press **Approve** again") && strings.Contains(c.Body, `"drifted"`)
	}) {
		t.Fatal("no reply shows the plan and asks for another review")
	}
	review("robot-admin", "pending") // no reply has shown it to this user
	replan("drifted again")
	review("alice", "pending")
	review("alice", "success")
}
