//go:build e2e || soak

package conformance_test

import (
	"html"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

const forgeIndependent = "it does not depend on the forge, and runs on GitLab"

var gitLabOnly = lacking{engine.GitHub: forgeIndependent, engine.Forgejo: forgeIndependent}

// states compare the note, the status, the plan page and `chant explain`.
func states() []conform {
	return []conform{
		{name: "note, status, page and explain agree from the plan to the apply", soak: true, lacking: gitLabOnly, run: walkStates},
		{name: "a retargeted or closed pull request is not shown as approved", run: func(w *world) {
			must(w.repo.Commit("release", map[string]string{"x": "1"}, w.alice))(w.t)
			pr := w.propose("second")
			w.approved(pr)
			v := w.viewsOf(pr)
			w.succeeds(pr.Retarget("release", w.bob))
			v.allSay("chant/plan", "pending", "not planned for pull requests into release")
			w.unapproved(pr)
			w.succeeds(pr.Retarget("main", w.bob))
			w.planned(pr)
			w.noted(pr, "Approved by")
			w.succeeds(pr.Close(w.bob))
			v.verdictIs("closed without a merge")
		}},
		{name: "revoke works while the declaration is invalid", soak: true, lacking: gitLabOnly, policy: policy{env: object{"gate": "ship"}}, run: func(w *world) {
			const declaration = "chant.workspace.json"
			pr := w.propose("second")
			w.approved(pr)
			w.merges(pr, "merge")
			valid := must(w.repo.ReadFile("main", declaration))(w.t)
			must(w.repo.Commit("main", map[string]string{declaration: "{"}, w.alice))(w.t)
			w.reacted(pr, w.says(w.alice, pr, "chant revoke"), "+1")
			w.green(must(w.repo.Commit("main", map[string]string{declaration: valid}, w.alice))(w.t))
			w.status(pr.Head(), "chant/apply", "pending", "not covered")
			w.holds("first")
		}},
		{name: "a mailed copy of the note is no command, and a command above it counts", lacking: gitLabOnly, run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			copied := "\r\n\r\n-----Original Message-----\r\nFrom: chant\r\n\r\n" + regexp.MustCompile("<[^>]*>|[`#*]").ReplaceAllString(w.note(pr), "")
			w.answered(pr, w.says(w.alice, pr, "Not yet, please wait."+copied), "Not run")
			w.answered(pr, w.says(w.alice, pr, "LGTM, "+line), "on a line of its own")
			w.hasApprovals(pr, 0)
			c := w.says(w.alice, pr, line+copied)
			w.reacted(pr, c, "+1")
			if answer := w.answers(pr, c.ID); answer != "" {
				w.t.Errorf("an approval that counted was answered with %q", answer)
			}
		}},
	}
}

func walkStates(w *world) {
	const plan, apply = "chant/plan", "chant/apply"
	pr := w.propose("second")
	older := w.line(pr, opOf(pr))
	v := w.viewsOf(pr)
	v.agree(plan, "success", "planned: ", "waits for 1 approval")

	resume := w.pause("plan")
	must(pr.Push(to("third"), w.bob))(w.t)
	v.allSay(plan, "pending", "plan is running")
	resume()
	w.planned(pr)
	late := w.says(w.alice, pr, older)
	w.answered(pr, late, "#since)")
	since := w.pageAt(planPath.FindString(w.answers(pr, late.ID)))
	if _, list, _ := strings.Cut(since, `id="since"`); !strings.Contains(list, "terraform_data.service in app: writes different values to input") {
		w.t.Errorf("the link leads to no differences:\n%s", since)
	}
	w.approved(pr)
	v.agree(plan, "success", "planned: ", "approved by alice")

	sha := w.merges(pr, "merge")
	v.allSay(apply, "pending", "waits for the checks of "+sha[:12])
	w.check(sha, "completed", "failure")
	v.allSay(apply, "failure", sha[:12]+" is not green: test failed")
	resume = w.pause("apply")
	w.green(sha)
	v.allSay(apply, "pending", "applying "+sha[:12])
	resume()
	v.agree(apply, "success", "applied: 1 root, 1 resource changed", "applied")

	next := w.propose("fourth")
	v = w.viewsOf(next)
	waiting := w.merges(next, "merge")
	w.green(waiting)
	v.agree(apply, "pending", "not covered", "waits for 1 approval at "+greenOp(waiting))
	if home := w.pageAt("/"); !regexp.MustCompile(`data-label="applied"><a href="/runs/\d+"><code title="` + sha).MatchString(home) {
		w.t.Errorf("the first page does not show %s as applied:\n%s", sha, home)
	}
	resume = w.pause("plan")
	w.says(w.alice, next, w.line(next, greenOp(waiting)))
	v.allSay(apply, "pending", "the apply of "+waiting[:12]+" is starting")
	resume()
	w.applied(next, "fourth")
}

var planPath = regexp.MustCompile(`/plans/\d+`)

// views are the places where one pull request's state is shown.
type views struct {
	w    *world
	pr   *forgetest.Pull
	page string
}

func (w *world) viewsOf(pr *forgetest.Pull) views {
	w.t.Helper()
	w.planned(pr)
	return views{w, pr, planPath.FindString(w.note(pr))}
}

func (v views) allSay(context, state, text string) {
	v.w.t.Helper()
	v.agree(context, state, text, text)
}

func (v views) agree(context, state, description, verdict string) {
	v.w.t.Helper()
	v.w.status(v.pr.Head(), context, state, description)
	v.w.eventually("the status on the page", func() bool {
		return strings.Contains(v.w.pageAt(v.page), v.w.repo.Status(v.pr.Head(), context).Description)
	})
	v.verdictIs(verdict)
}

// verdictIs asks for the explanation last, because asking refreshes the other views.
func (v views) verdictIs(verdict string) {
	w := v.w
	w.t.Helper()
	plain := strings.NewReplacer("`", "", `\`, "").Replace
	w.eventually(verdict+" in the note", func() bool { return strings.Contains(plain(w.note(v.pr)), "for prod: "+verdict) })
	w.eventually(verdict+" on the page", func() bool { return strings.Contains(w.pageAt(v.page), "Pull request: "+verdict) })
	asked := w.says(w.alice, v.pr, "chant explain")
	w.answered(v.pr, asked, "\n")
	if got := plain(w.answers(v.pr, asked.ID)); !strings.Contains(got, "for prod: "+verdict) {
		w.t.Fatalf("explain says %q, want %q", got, verdict)
	}
}

func (w *world) pageAt(path string) string {
	w.t.Helper()
	resp, err := http.DefaultClient.Do(must(http.NewRequestWithContext(w.ctx, http.MethodGet, w.url+path, http.NoBody))(w.t))
	w.succeeds(err)
	defer resp.Body.Close()
	return html.UnescapeString(string(must(io.ReadAll(resp.Body))(w.t)))
}

// pause stops the stand-in planner at the start of a command.
func (w *world) pause(command string) (resume func()) {
	w.t.Helper()
	path := w.state + "." + command
	w.succeeds(os.WriteFile(path, nil, 0o600))
	w.watch.Busy = true
	resume = func() {
		_ = os.Remove(path)
		w.watch.Busy = false
	}
	w.t.Cleanup(resume)
	return resume
}

func (w *world) succeeds(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) hasApprovals(pr *forgetest.Pull, want int) {
	w.t.Helper()
	if got := w.approvals(opOf(pr)); got != want {
		w.t.Fatalf("%d approvals in the ledger, want %d", got, want)
	}
}
