//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

const byRoot = `"prod", "applyBy": "root"`

// bReadsA makes b depend on a.
func bReadsA(w *world, files map[string]string) {
	w.dependent = true
	files["b.component.json"] = strings.Replace(files["b.component.json"], `"dependsOn": []`, `"dependsOn": ["a"]`, 1)
}

func denyAll(_ *world, files map[string]string) {
	policy := `"policies": [{"name": "guard", "roots": ["b"], "command": "echo refused; exit 1"}], "envs"`
	files["chant.workspace.json"] = strings.Replace(files["chant.workspace.json"], `"envs"`, policy, 1)
}

// approved opens a pull request that changes a root, and has alice approve it.
func (w *world) approved(name, value string) *forgetest.Pull {
	w.t.Helper()
	p := w.propose(name, value)
	w.say(p, remark{"alice", w.line(p, "prod", fmt.Sprint("pr-", p.Number)), counted("")})
	return p
}

func (w *world) review(user string, p *forgetest.Pull, event string) {
	w.forge.Advance(2 * time.Second)
	forgetest.Must(w.forge.As(w.forge.User(user)).Review(p, event, "Reviewed."))
	w.react(commented, p)
}

func (w *world) approvedByReview(name, value string) *forgetest.Pull {
	w.t.Helper()
	p := w.propose(name, value)
	w.noted(p, "prod", "Press **Approve**")
	w.review("alice", p, "APPROVE")
	w.noted(p, "prod", "Merge when ready")
	return p
}

// lacks checks that a note has none of some texts.
func (w *world) lacks(body string, texts ...string) {
	w.t.Helper()
	for _, text := range texts {
		if strings.Contains(body, text) {
			w.t.Errorf("%q is in the note:\n%s", text, body)
		}
	}
}

var invisible = regexp.MustCompile("(?s)<!--.*?-->|```diff.*?```|</summary>.*?</details>|<details><summary>|\\]\\(\\S*\\)")

// isShort checks the number of words that a note shows outside its diff.
func (w *world) isShort(body string) {
	w.t.Helper()
	body, _, _ = strings.Cut(body, "**Not isolated**")
	words := regexp.MustCompile(`\S*\w\S*`).FindAllString(invisible.ReplaceAllString(body, " "), -1)
	if len(words) > 60 {
		w.t.Errorf("the note has %d words:\n%s", len(words), body)
	}
}

// stories are about what overlapping pull requests say of each other.
var stories = []scenario{
	{"a hotfix below a frozen root", "soak", []string{byRoot}, bReadsA, func(w *world) {
		held := w.approved("b", "second")
		w.say(held, remark{"alice", "chant freeze prod b --reason release", counted("")})
		w.merge(held)
		w.status(held, "chant/apply", "pending", "1 root frozen")

		hotfix := w.propose("a", "second")
		body := w.noted(hotfix, "prod", "**Inherited from #1**")
		if own, inherited, _ := strings.Cut(body, "**Inherited"); !strings.Contains(own, "1 to update in 1 root") || !strings.Contains(inherited, "`b`\n\n```diff") {
			w.t.Errorf("the note is\n%s", body)
		}
		w.lacks(body, "**Blocked:**")
		w.say(hotfix, remark{"robot-admin", w.line(hotfix, "prod", "pr-2"), counted("")})
		w.merge(hotfix)
		w.status(hotfix, "chant/apply", "success", "applied: 1 root, 1 resource changed")
		w.lacks(w.noted(hotfix, "prod", ": applied, approved by `robot-admin`\n"), "`b`", "#1")
		w.holds("b", "first")

		w.say(held, remark{"alice", "chant unfreeze prod b", counted("")})
		w.lacks(w.noted(held, "prod", ": applied, approved by `alice`\n"), "`a`", "#2", "robot-admin")
	}},
	{"an approver who wrote an inherited, unapproved merge", "only server soak", []string{byRoot + `, "approveOnReview": true, "requireReview": true`}, bReadsA, func(w *world) {
		unapproved := w.open(w.forge.User("alice"), "unapproved", root("b", "second"))
		w.line(unapproved, "prod", "pr-1")
		w.merge(unapproved)
		w.status(unapproved, "chant/apply", "pending", "")

		other := w.propose("a", "second")
		w.noted(other, "prod", "**Inherited from #1 (no valid approval)**")
		w.review("alice", other, "APPROVE")
		w.noted(other, "prod", ": only an inherited change needs another approver")
		w.merge(other)
		w.status(other, "chant/apply", "success", "applied: 1 root")
		w.holds("b", "first")
	}},
	{"a root that waits for another's root", "job", []string{byRoot}, bReadsA, func(w *world) {
		unapproved, blocked := w.propose("a", "second"), w.approved("b", "second")
		w.line(unapproved, "prod", "pr-1")
		w.merge(unapproved, blocked)
		w.status(blocked, "chant/apply", "pending", "waits for another change in a")
		w.lacks(w.noted(blocked, "prod", "**Blocked:** `a` of #1 waits for an approval."), "chant approve")
		w.lacks(w.noted(unapproved, "prod", ": waits for 1 approval for `a`"), "`b`", "#2")
		w.say(unapproved, remark{"alice", w.line(unapproved, "prod", "green-"), counted("")})
		w.status(blocked, "chant/apply", "success", "applied: 1 root")
	}},
	{"a failure of another's root in a whole apply", "soak", []string{`"prod"`}, nil, func(w *world) {
		fine, failing := w.approved("a", "second"), w.approved("b", "second")
		repair := w.failApplies("b")
		w.merge(fine, failing)
		w.status(failing, "chant/apply", "failure", "1 of 1 root failed")
		w.status(fine, "chant/apply", "success", "applied: 1 root, 1 resource changed")
		w.lacks(w.noted(fine, "prod", ": applied, approved by `alice`\n"), "quota exceeded", "retried")
		repair()
		w.say(failing, remark{"alice", "chant apply", counted("")})
		w.status(failing, "chant/apply", "success", "applied: 1 root, 1 resource changed")
	}},
	{"approvals that end during a freeze", "only server soak", []string{byRoot + `, "approveOnReview": true, "requireReview": true`}, nil, func(w *world) {
		const lapsed = "also needs an approval"
		earlier, revoked := w.approvedByReview("a", "second"), w.approvedByReview("b", "second")
		w.say(revoked, remark{"alice", "chant freeze prod --reason release", counted("")})
		w.merge(earlier, revoked)
		w.noted(earlier, "prod", "is frozen by")

		dismissed := w.propose("a", "third")
		w.noted(dismissed, "prod", "Press **Approve**")
		review := forgetest.Must(w.forge.As(w.forge.User("robot-admin")).Review(dismissed, "APPROVE", "Reviewed."))
		w.noted(dismissed, "prod", ": approved by `robot-admin`")
		w.merge(dismissed)
		w.lacks(w.noted(dismissed, "prod", "is frozen by"), lapsed)

		w.check(w.forge.As(w.forge.User("robot-admin")).Dismiss(review))
		w.lacks(w.noted(dismissed, "prod", lapsed), "1 of 1 root")
		w.noted(earlier, "prod", lapsed)
		w.lacks(w.noted(revoked, "prod", "is frozen by"), lapsed)
		w.say(revoked, remark{"alice", "chant revoke", counted("")})
		w.lacks(w.noted(revoked, "prod", lapsed), "1 of 1 root")
		w.status(revoked, "chant/apply", "pending", lapsed)

		w.say(revoked, remark{"alice", "chant unfreeze prod", counted("")})
		w.line(dismissed, "prod", "green-")
		w.line(revoked, "prod", "green-")
		w.holds("a", "first")
		w.holds("b", "first")
	}},
	{"a denial and a pull request that inherits it", "server", []string{byRoot}, func(w *world, files map[string]string) { bReadsA(w, files); denyAll(w, files) }, func(w *world) {
		denied := w.propose("b", "second")
		w.status(denied, "chant/plan", "failure", "denied by policy guard in b")
		waive := regexp.MustCompile(`(?m)^chant waive .*`).FindString(w.noted(denied, "prod", "chant waive"))
		w.say(denied, remark{"alice", waive, counted("Waived")})
		w.status(denied, "chant/plan", "success", "")
		w.say(denied, remark{"alice", "chant revoke", counted("")})
		w.status(denied, "chant/plan", "failure", "denied by policy guard in b")
		w.merge(denied)
		w.noted(denied, "prod", "chant apply for `prod`: denied by policy `guard`")

		hotfix := w.approved("a", "second")
		w.noted(hotfix, "prod", "only an inherited change lacks")
		w.status(hotfix, "chant/plan", "success", "")
		w.merge(hotfix)
		w.status(hotfix, "chant/apply", "success", "applied")
	}},
}
