package stages_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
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
func (e *estate) planJob(from, to string) report.Report {
	e.edit(1, estateTF, from, to)
	p := e.plan(1)
	shown, err := recording.PlansShown(e.t.Context(), e.site(), 1, p)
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

func TestApproveWithoutReport(t *testing.T) {
	t.Parallel()
	runEstates(t, map[string]func(*estate){
		"by head, behind another merge": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			r := e.plan(1).Report
			e.approved(2, "y = 1", "y = 2")
			other := e.merge(2)
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{Approval: gate.Approval{Head: r.Head}})
			e.check(err)
			e.merge(1)
			e.applyAt(other.Commit)
			e.apply("221")
		},
		"by the note": func(e *estate) {
			r := e.planJob("x = 1", "x = 2")
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.counts("211")
		},
		"a local report of a later head is not what was approved": func(e *estate) {
			r := e.planJob("x = 1", "x = 2")
			e.edit(1, estateTF, "reviewed", "unreviewed")
			later := e.plan(1).Set
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{Approval: gate.Approval{Head: r.Head}, Document: later.Document, Shown: later.Shown()})
			e.check(err)
			e.lost("111", "changed in the pull request after the approval")
		},
		"the environment's vars changed since": func(e *estate) {
			r := e.planJob("x = 1", "x = 2")
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.edit(2, "chant.workspace.json", `"applyOnMerge"`, `"vars": {"command": "unreviewed"}, "applyOnMerge"`)
			e.merge(2)
			e.merge(1)
			e.apply("111")
		},
		"after the merge, and revoked by the same name": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			_, err := e.tryApprove("pr-1", e.apply("111").Report.Digest, approving.HandApproval{})
			e.check(err)
			_, err = approving.OpsToRevoke(e.t.Context(), e.site(), &project.Declaration{}, "", gate.Act{Op: "pr-1", Gate: "pr-aply"})
			e.contains(fmt.Sprint(repository.ForUser(err)), "nothing was revoked")
			e.revoke("pr-1")
			e.apply("111")
		},
		"what cannot count is refused": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			old := e.plan(1).Report.Digest
			refused := func(op, env, want string) {
				_, err := e.tryApprove(op, old, approving.HandApproval{Approval: gate.Approval{Act: gate.Act{Env: env}}})
				e.contains(fmt.Sprint(repository.ForUser(err)), want)
			}
			refused("pr-1", "", "--head")
			refused("pr-1", "prdo", "declares no environment prdo")
			refused("green-000000000000", "", "no plan waits")
			e.edit(1, estateTF, "x = 2", "x = 3")
			e.merge(1)
			refused(e.apply("111").Op, "", "another plan waits")
			refused("pr-1", "", "is merged")
		},
	})
}

func TestJobsReadComments(t *testing.T) {
	t.Parallel()
	runEstates(t, map[string]func(*estate){
		"an approval binds the head that was shown": func(e *estate) {
			e.comment("alice", commentLine(e.planJob("x = 1", "x = 2")))
			e.planJob("reviewed", "unreviewed")
			e.contains(e.merge(1).Uncovered["app"].Reason, "changed in the pull request after the approval")
			e.comment("alice", commentLine(e.apply("111").Report))
			e.apply("211")
		},
		"a revocation counts once": func(e *estate) {
			e.planJob("x = 1", "x = 2")
			e.comment("alice", commentLine(e.planJob("reviewed", "improved")))
			e.contains(e.merge(1).Approval.Status, "approved")
			e.comment("carol", "chant revoke")
			r := e.apply("111").Report
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.apply("211")
		},
		"the server's rules hold": func(e *estate) {
			line := commentLine(e.planJob("x = 1", "x = 2"))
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
