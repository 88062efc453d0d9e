//go:build e2e || soak

package gitea_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// pool is how many Terraform processes the server may run at once. The baseline runs as many.
const pool = 2

// status checks the newest status of a commit under a context.
func (w *world) status(sha, context, state, text string) {
	w.t.Helper()
	var got struct {
		Statuses []struct{ Context, Status, Description string }
	}
	w.as("alice", "GET", "commits/"+sha+"/status", nil, &got)
	for _, s := range got.Statuses {
		if s.Context == context && s.Status == state && strings.Contains(s.Description, text) {
			return
		}
	}
	w.t.Fatalf("%.12s has the statuses %q, want %s %s %q", sha, got.Statuses, context, state, text)
}

// comment is one on a pull request.
type comment struct {
	ID   int64
	Body string
	URL  string `json:"html_url"`
	User struct{ Login string }
}

func (w *world) comments(p pull) (all []comment) {
	w.t.Helper()
	w.as("alice", "GET", fmt.Sprintf("issues/%d/comments", p.number), nil, &all)
	return all
}

// note returns the comment with a pull request's plan. There is at most one.
func (w *world) note(p pull) comment {
	w.t.Helper()
	var notes []comment
	for _, c := range w.comments(p) {
		if (strings.HasPrefix(c.Body, "<!-- chant-pr:"+w.env+" -->") || strings.HasPrefix(c.Body, "<!-- chant-pr:* -->")) && c.User.Login == "chant" {
			notes = append(notes, c)
		}
	}
	if len(notes) > 1 {
		w.t.Fatalf("%d notes on #%d", len(notes), p.number)
	}
	if len(notes) == 0 {
		return comment{}
	}
	return notes[0]
}

// noted checks that the note says something.
func (w *world) noted(p pull, text string) {
	w.t.Helper()
	if note := w.note(p).Body; !strings.Contains(note, text) {
		w.t.Fatalf("the note of #%d lacks %q:\n%s", p.number, text, note)
	}
}

var approveLine = regexp.MustCompile(`(?m)^chant approve (\S+) (\S+) --plan (jcs1-sha256:[0-9a-f]{64}) --sources jcs1-sha256:[0-9a-f]{64}$`)

// line returns the note's approve command for an op, such as pr-1.
func (w *world) line(p pull, op string) string {
	w.t.Helper()
	note := w.note(p).Body
	for _, m := range slices.Backward(approveLine.FindAllStringSubmatch(note, -1)) {
		if m[1] == op {
			return m[0]
		}
	}
	w.t.Fatalf("the note of #%d has no line to approve %s:\n%s", p.number, op, note)
	return ""
}

// post comments, and does not wait for the server.
func (w *world) post(user string, p pull, body string) (made comment) {
	w.t.Helper()
	w.as(user, "POST", fmt.Sprintf("issues/%d/comments", p.number), object{"body": body}, &made)
	return made
}

// reacted checks chant's reaction to a command. A failure quotes the last comment, which is the reply.
func (w *world) reacted(p pull, command comment, want string) {
	w.t.Helper()
	var reactions []struct {
		Content string
		User    struct{ Login string }
	}
	w.as("alice", "GET", fmt.Sprintf("issues/comments/%d/reactions", command.ID), nil, &reactions)
	for _, r := range reactions {
		if r.Content == want && r.User.Login == "chant" {
			return
		}
	}
	all := w.comments(p)
	w.t.Fatalf("%q\nis the reply to %q, with the reactions %v, want %s", all[len(all)-1].Body, command.Body, reactions, want)
}

// says comments a command, which must be accepted.
func (w *world) says(user string, p pull, body string) {
	w.t.Helper()
	command := w.post(user, p, body)
	w.react()
	w.reacted(p, command, "+1")
}

// approved has alice approve the plan of a pull request.
func (w *world) approved(p pull) {
	w.t.Helper()
	w.says("alice", p, w.line(p, p.op()))
	w.noted(p, "Approved by ")
}

// reviews submits an approving review. Its delivery names no review, and it takes no reaction.
func (w *world) reviews(user string, p pull, body string) {
	w.t.Helper()
	w.as(user, "POST", fmt.Sprintf("pulls/%d/reviews", p.number), object{"event": "APPROVED", "body": body}, nil)
	w.react()
}

// merges merges as alice, and checks that the merge waits to be green.
func (w *world) merges(p pull, how string) string {
	w.t.Helper()
	sha := w.merge(p, how)
	w.status(p.head, "chant/apply", "pending", "waits for the checks")
	return sha
}

func (w *world) merge(p pull, how string) string {
	w.t.Helper()
	if err := w.Merge(w.t, "alice", w.repo, p.number, object{"Do": how}); err != nil {
		w.t.Fatal(err)
	}
	w.react()
	var got struct {
		SHA string `json:"merge_commit_sha"`
	}
	w.as("alice", "GET", fmt.Sprintf("pulls/%d", p.number), nil, &got)
	return got.SHA
}

// recorded is the record of a merge on the ledger.
func (w *world) recorded(sha string) string {
	w.t.Helper()
	return w.read("chant/lifecycle", "_merges/prod/"+sha[:2]+"/"+sha+".json")
}

// green lets CI report that a commit passes, and checks its tag.
func (w *world) green(sha string) {
	w.t.Helper()
	for _, check := range []string{"lint", "unit"} {
		w.as("ci", "POST", "statuses/"+sha, object{"context": check, "state": "success"}, nil)
	}
	w.react()
	var tag struct{ Commit struct{ SHA string } }
	if w.as("alice", "GET", "tags/ci/green/"+sha, nil, &tag); tag.Commit.SHA != sha {
		w.t.Fatalf("the tag of %s is at %s", sha, tag.Commit.SHA)
	}
}
