package reconciling

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Press is a press of a button on a page.
type Press struct {
	Login string
	// Approve is the line that the page displayed. Without it and Cancel, the button retries.
	Approve report.Line
	Cancel  bool
	// Number is the pull request whose plan is meant. If it is 0, Run is the apply that is meant.
	Number int
	Run    Run
	URL    string // path of the page
}

// Press runs a button like the comments `chant approve`, `chant cancel`, `chant plan` and `chant apply`, and audits it.
// It returns why the press was refused, with commands in backquotes, or "" if it was accepted.
func (r *Reconciler) Press(ctx context.Context, client *repository.Client, p Press) (refused string, err error) {
	q := &request{Reconciler: r, client: client, comment: forges.Comment{Ref: engine.CommentRef{Number: p.Number}, Author: engine.Actor{Login: p.Login}, URL: p.URL}}
	a, err := q.press(ctx, p)
	if err != nil {
		return "", err
	}
	if a.rule == ruleOutdated || a.rule == ruleNothingToCancel || a.rule == string(note.NoPermission) && a.refused == nil {
		refused, a.refused = a.reply, &note.Refused{}
	} else if a.refused != nil {
		refused = link.ReplaceAllString(strings.ReplaceAll(note.Refusal(*a.refused), "```", "`"), "$1 ($2)")
	}
	action := "button retry"
	if p.approves() {
		action = "button approve"
	} else if p.Cancel {
		action = "button cancel"
	}
	return strings.TrimSpace(refused), q.audit(ctx, action, a)
}

var link = regexp.MustCompile(`\[([^\]]*)\]\((\S*)\)`)

func (p Press) approves() bool { return p.Approve != report.Line{} }

const ruleOutdated = "outdated page"

func (q *request) press(ctx context.Context, p Press) (answer, error) {
	switch may, err := repository.CanWrite(ctx, q.client, p.Login); {
	case err != nil || !may:
		return answer{rule: string(note.NoPermission), reply: "Refused: this requires write permission on the repository, which your account does not have."}, err
	case p.approves():
		return q.pressApprove(ctx, p)
	case p.Number == 0:
		return q.pressOnRun(ctx, p)
	case p.Cancel:
		return q.cancelJobs(ctx, CancelFilter{Number: p.Number})
	}
	// No head is given, so the plan of a fork still needs a comment that names it.
	return q.as(ctx, reconcile.Anyone, q.plan)
}

// pressApprove runs the displayed line as a comment that is written now.
func (q *request) pressApprove(ctx context.Context, p Press) (answer, error) {
	if self, err := q.client.Forge.Self(ctx); err != nil || strings.EqualFold(self.Login, p.Login) && !q.client.SharedAccount {
		return answer{rule: string(note.NoPermission), reply: "Refused: chant's own account cannot approve."}, err
	}
	line := p.Approve
	q.cmd = command.Command{Verb: command.Approve, Op: line.Op, Gate: line.Gate, Digest: line.Digest, Sources: line.Sources}
	// The ledger takes one approval for each URL.
	q.comment.URL, q.comment.CreatedAt = q.Pages+p.URL+"#approval-"+q.NewID(), q.Now()
	if p.Number == 0 {
		q.branch = p.Run.Apply.Branch
		defer q.ApplyStarted(ctx, q.client.Repo, p.Run.Apply) // its notes count the approvals
	}
	return q.as(ctx, reconcile.Anyone, q.approve)
}

// pressOnRun acts on one environment and project, and only while the run is its newest.
func (q *request) pressOnRun(ctx context.Context, p Press) (answer, error) {
	a := p.Run.Apply
	newest, _, err := q.Store.NewestRun(ctx, q.client.Repo, a.Report.Env, a.Member)
	branch := cmp.Or(a.Branch, q.client.DefaultBranch)
	switch {
	case err != nil || newest.ID != p.Run.ID:
		return answer{rule: ruleOutdated, reply: "There is a later run of this environment."}, err
	case p.Cancel && newest.Status == RunRunning:
		return q.cancelJobs(ctx, CancelFilter{Branch: branch, Env: a.Report.Env, Member: &a.Member})
	case p.Cancel:
		return answer{rule: ruleOutdated, reply: "This run has already ended."}, nil
	case !newest.CanRetry():
		return answer{rule: ruleOutdated, reply: "This run is still running, or it succeeded."}, nil
	}
	return answer{rule: ruleApply}, q.Requests.RequestApply(ctx, q.client.Repo, branch, a.Report.Env, a.Member)
}
