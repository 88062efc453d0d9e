//go:build e2e || soak

package app_test

import (
	"fmt"
	"net/http"
	osexec "os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// These tests have inputs on which similar bots have failed, and faults of one repository or comment that must not
// affect another.

func TestEveryCommentGetsOneVisibleOutcome(t *testing.T) { //nolint:tparallel // one conversation, in order
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	// Let the first sweep finish, because what it finds has no webhook delivery.
	w.idle()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	line := w.approveLineOf(pr, "pr-1")

	t.Run("a trailing HTML comment changes nothing", func(*testing.T) {
		w.awaitAnswer(pr, w.said(pr, "chant explain\r\n\r\n<!-- linear:isThreadRoot -->"), "changed")
	})
	t.Run("what looks like a command and is none is answered", func(*testing.T) {
		w.awaitAnswer(pr, w.said(pr, "> "+line+"\n\nI agree"), "Not run")
		w.awaitAnswer(pr, w.said(pr, "`"+line+"`"), "Not run")
	})
	t.Run("the app is called by its own name", func(*testing.T) {
		w.awaitAnswer(pr, w.said(pr, "@chant explain"), "changed")
	})
	t.Run("a bot never approves, and gets no words", func(*testing.T) {
		bot := w.Forge.Bot("helper[bot]")
		w.Repo.SetPermission(bot, "write")
		c := must(t)(w.Forge.As(bot).Comment(pr, line)).(forgetest.Comment)
		w.await("the bot's refusal", func() bool { return w.reacted(pr, c.ID, "confused") })
		if got := answers(w.Repo.Comments(pr.Number), c.ID); len(got) > 0 {
			t.Errorf("answered a bot: %q", got)
		}
	})
	t.Run("nothing is applied before it is green", func(*testing.T) {
		w.awaitAnswer(pr, w.said(pr, "chant apply"), "applying follows the merge")
	})
	t.Run("an inline answer that was lost is not given twice", func(t *testing.T) {
		w.Forge.Faults.LoseAnswer(forgetest.Match{Method: "POST", Path: "/replies"}, 1)
		c := must(t)(w.Forge.As(w.Alice).ReviewComment(pr, "roots/app/main.tf", 1, "chant approve")).(forgetest.Comment)
		w.idle()
		if got := answers(w.Repo.ReviewComments(pr.Number), c.ID); len(got) != 1 || !strings.Contains(got[0], "full digest") {
			t.Errorf("answers: %q", got)
		}
	})
	t.Run("an answer on a commit that was lost is not given twice", func(t *testing.T) {
		w.Forge.Faults.LoseAnswer(forgetest.Match{Method: "POST", Path: "/commits/" + pr.Head() + "/comments"}, 1)
		c := must(t)(w.Forge.As(w.Alice).CommitComment(w.Repo, pr.Head(), "chant help")).(forgetest.Comment)
		w.idle()
		if got := answers(w.Repo.CommitComments(pr.Head()), c.ID); len(got) != 1 {
			t.Errorf("answers: %q", got)
		}
	})
	t.Run("an approval delivered twice counts once", func(t *testing.T) {
		w.Forge.Faults.DuplicateDeliveries("issue_comment", 1)
		c := w.said(pr, line)
		w.await("the approval", func() bool { return w.reacted(pr, c.ID, "+1") })
		for _, d := range w.Forge.Deliveries() {
			if strings.Contains(string(d.Body), fmt.Sprintf(`"id":%d`, c.ID)) {
				if err := w.Forge.Redeliver(d.GUID); err != nil {
					t.Error(err)
				}
			}
		}
		w.idle()
		if got := w.approvals("pr-1"); got != 1 {
			t.Errorf("%d approvals on the ledger", got)
		}
	})
	t.Run("what a merge waits for is said by the names of its checks", func(*testing.T) {
		w.merge(pr)
		w.awaitAnswer(pr, w.said(pr, "chant explain"), "no check of that name: `lint`, `unit`")
	})
	stop()
	w.audited(w.Forge.Deliveries())
}

func TestANewHeadTakesNothingFromTheOldOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	// The forge refuses the first note, so chant posts a short one instead.
	w.Forge.Faults.Fail(forgetest.Match{Method: "POST", Path: "/comments"}, 422, 1)
	w.Forge.Faults.DuplicateDeliveries("pull_request", 0)
	both := w.edits([3]string{"app", "listens in", "serves"}, // and net keeps the output that app reads
		[3]string{"net", `output "cidr"`, "resource \"terraform_data\" \"peer\" {\n  input = \"10.1.0.0/16\"\n}\n\noutput \"cidr\""})
	must(t)(w.Repo.Commit("both", both, w.Bob))
	pr, err := w.Repo.OpenPullRequest(w.Bob, "both", "main", "Both")
	if err != nil {
		t.Fatal(err)
	}
	pr.Edit("Both roots", "", w.Bob) // two updates of one head make one plan
	pr.Touch("labeled", w.Bob)
	first := pr.Head()
	w.awaitStatus(first, "chant/plan", "success", "2 roots, 2 resources to change")
	line := w.approveLineOf(pr, "pr-1")

	app := w.edits([3]string{"app", "listens in", "listens in"}) // undoes the change to app
	second := must(t)(pr.Push(app, w.Bob)).(string)
	w.awaitStatus(second, "chant/plan", "success", "2 roots, 1 resource to change")
	w.awaitAnswer(pr, w.said(pr, line), "an earlier plan")
	w.await("a note of the new head alone", func() bool {
		note, err := w.Repo.CommentWith(pr.Number, "<!-- chant-pr:prod -->")
		return err == nil && strings.Contains(note.Body, "Head `"+second[:12]) && !strings.Contains(note.Body, line) &&
			strings.Contains(note.Body, "+     input: \"10.1.0.0/16\"") && !strings.Contains(note.Body, "serves")
	})
	if n := w.approvals("pr-1"); n != 0 {
		t.Errorf("%d approvals on the ledger", n)
	}
	for _, head := range []string{first, second} {
		if n := w.plans(head); n != 1 {
			t.Errorf("%d plans of %s", n, head)
		}
	}
}

func TestAnApprovalStandsOnlyWhileItsApproverMayGiveIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.declare(`"applyOnMerge": true`, `"applyOnMerge": true, "requireReview": true`)
	defer w.serve()()
	carol := w.Forge.User("carol")
	w.Repo.SetPermission(carol, "write")
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	line := w.approveLineOf(pr, "pr-1")
	approved := func(yes bool) func() bool {
		return func() bool { return strings.Contains(w.notes(), "Approved by") == yes }
	}

	must(t)(w.Forge.As(w.Alice).Review(pr, "APPROVE", "Looks right.\n\n"+line))
	w.await("the approval in the note", approved(true))
	must(t)(w.Forge.As(w.Alice).Review(pr, "REQUEST_CHANGES", "On second thought, no."))
	w.await("a review with words and no command to count", approved(false))

	must(t)(w.Forge.As(carol).Review(pr, "APPROVE", line))
	w.await("carol's approval in the note", approved(true))
	w.Forge.DeleteUser(carol)
	must(t)(w.Forge.As(w.Alice).Review(pr, "COMMENT", "Where is carol?"))
	w.await("an account that is gone to approve nothing", approved(false))

	if err := w.Repo.DeleteBranch("chant/lifecycle", w.Alice); err != nil {
		t.Fatal(err)
	}
	w.watch.Busy = true
	c := w.said(pr, "chant revoke")
	w.awaitAnswer(pr, c, "cannot be trusted")
	w.await("the refusal", func() bool { return w.reacted(pr, c.ID, "confused") })
}

func TestTheSweepFindsWhatNoEventSaid(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.declare(`"x-bot": {`, `"x-bot": { "tick": false,`)
	w.Forge.Faults.DropDeliveries("", 0)
	defer w.serveTuned(tuning{sweep: time.Second})()
	w.watch.Busy = true // this test is about the timer
	// Push four tags at once, for which no forge sends an event.
	var commits []string
	for i := range 4 {
		commits = append(commits, must(t)(w.Repo.Commit("main", map[string]string{"x.txt": fmt.Sprint(i)}, w.Alice)).(string))
	}
	for _, sha := range commits {
		tag := osexec.CommandContext(w.ctx, "git", "update-ref", "refs/tags/ci/green/"+sha, sha)
		tag.Dir = w.Repo.Dir()
		if out, err := tag.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	newest := commits[3]
	w.await("the newest green commit to be applied", func() bool {
		applied, err := w.Repo.ReadFile("chant/lifecycle", "_green-applies/prod.json")
		return err == nil && strings.Contains(applied, newest)
	})
	c := must(t)(w.Forge.As(w.Alice).CommitComment(w.Repo, newest, "chant help")).(forgetest.Comment)
	w.await("the answer on the commit", func() bool { return len(answers(w.Repo.CommitComments(newest), c.ID)) == 1 })
}

func TestARenamedRepositoryKeepsItsRecordsAndApprovals(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	w.said(pr, w.approveLineOf(pr, "pr-1"))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	w.Repo.Rename("platform")
	merge, err := pr.Merge("merge", w.Alice)
	if err != nil {
		t.Fatal(err)
	}
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	stop()
	// The restarted server cannot ask the forge which repository the listed name refers to.
	w.watch.Busy = true
	w.Forge.Faults.Fail(forgetest.Match{Path: "/repos/acme/infra"}, http.StatusBadGateway, 0)
	defer w.serve()()
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "service", "serves 10.0.0.0/16")
}
