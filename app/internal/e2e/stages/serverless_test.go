//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// comment adds a comment to pull request 1, a second after the one before.
func (e *estate) comment(login, body string) *forges.Comment {
	id := len(e.forge.comments)
	e.forge.comments = append(e.forge.comments, forges.Comment{
		Ref: engine.CommentRef{ID: int64(id)}, Author: engine.Actor{Login: login}, Body: body,
		URL: fmt.Sprint("https://forge.test/comments/", id), CreatedAt: time.Unix(int64(1_700_000_000+id), 0),
	})
	return &e.forge.comments[id]
}

// planJob pushes to pull request 1 and writes its note.
func planJob(e *estate, from, to string) report.Report {
	e.edit(1, estateTF, from, to)
	p := e.plan(1)
	shown, err := recording.PlansShown(e.t.Context(), e.client(), 1, p)
	e.check(err)
	if len(e.forge.comments) == 0 {
		e.comment("robot", "")
	}
	e.forge.comments[0].Body = note.Render(note.Input{Report: p.Report, Marker: project.NoteMarker("prod", ""), Shown: shown}, note.Limit(engine.GitHub))
	return p.Report
}

func commentLine(r report.Report) string {
	return report.Line{Op: r.Op, Gate: r.Gate, Digest: r.Digest}.Comment()
}

func TestJobsReadComments(t *testing.T) {
	t.Parallel()
	runEstates(t, map[string]func(*estate){
		"an approval binds the head that was shown": func(e *estate) {
			e.comment("alice", commentLine(planJob(e, "x = 1", "x = 2")))
			planJob(e, "reviewed", "unreviewed")
			e.contains(e.merge(1).Uncovered["app"].Reason, "changed in the pull request after the approval")
			e.comment("alice", commentLine(e.apply("111").Report))
			e.apply("211")
		},
		"a revocation counts once": func(e *estate) {
			planJob(e, "x = 1", "x = 2")
			e.comment("alice", commentLine(planJob(e, "reviewed", "improved")))
			e.contains(e.merge(1).Approval.Status, "approved")
			e.comment("carol", "chant revoke")
			r := e.apply("111").Report
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.apply("211")
		},
		"the server's rules hold": func(e *estate) {
			line := commentLine(planJob(e, "x = 1", "x = 2"))
			e.comment("mallory", line)
			e.comment("alice", "LGTM, "+line)
			e.comment("alice", "chant revoke pr-1 pr-aply")
			e.comment("alice", line).Edited = true
			e.comment("alice", line).ViaApp = true
			e.comment("helper", line).Author.Bot = true
			e.comment("alice", line).CreatedAt = time.Now().Add(time.Hour)
			e.contains(e.merge(1).Approval.Status, "pending")
			for _, why := range []string{"requires write permission", "was edited", "is merged", "comments/2: Not run", "no such gate"} {
				e.contains(strings.Join(e.said, "\n"), why)
			}
		},
	})
}
