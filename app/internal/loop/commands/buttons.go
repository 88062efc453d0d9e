package commands

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Press is a press of a button on a page.
type Press struct {
	// Login is the one with which the Account signed in. Account is 0 if its ID is not known.
	Login   string
	Account int64
	// Approve is the approve line that the page displayed. If it, Freeze, Drift, Cancel and Resume are all zero, the button
	// retries.
	Approve report.Line
	// Finding is the policy finding to waive. It makes Approve a waiver.
	Finding string
	// Reason says why a hotfix cannot wait.
	Reason string
	Freeze Freeze
	Drift  DriftCheck
	Cancel bool
	// Resume applies the stopped roots of a merged pull request.
	Resume bool
	// Number is the pull request whose plan is meant. If it is 0, Run is the apply that is meant.
	Number int
	Run    hosting.Run
	URL    string // path of the page
}

// Freeze is a freeze or unfreeze of one root, or of the environment if Root is "".
type Freeze struct {
	Env, Root, Reason string
	Ends              bool
}

// command returns the comment that a press is recorded as on the ledger. It is zero for a cancel or a retry.
func (p Press) command() command.Command {
	line := p.Approve
	f := p.Freeze
	switch {
	case line != report.Line{}:
		c := command.Command{Verb: command.Approve, Op: line.Op, Gate: line.Gate, Digest: line.Digest, Sources: line.Sources, Finding: p.Finding, Reason: p.Reason}
		if p.Finding != "" {
			c.Verb = command.Waive
		}
		return c
	case p.Resume:
		return command.Command{Verb: command.Apply}
	case f.Ends:
		return command.Command{Verb: command.Unfreeze, Env: f.Env, Args: f.Root, Reason: f.Reason}
	case f != Freeze{}:
		return command.Command{Verb: command.Freeze, Env: f.Env, Args: f.Root, Reason: f.Reason}
	}
	return command.Command{}
}

func (h Handler) requestOf(client *repository.Client, p Press) *request {
	comment := forges.Comment{Ref: engine.CommentRef{Number: p.Number}, Author: engine.Actor{ID: p.Account, Login: p.Login}, URL: p.URL}
	q := &request{Handler: h, client: client, comment: comment, cmd: p.command()}
	if p.Run.Apply != nil {
		q.branch = p.Run.Apply.Branch
	}
	return q
}

// Press runs a button like the comment of the same name, and audits it.
// It returns why the press was refused, with commands in backquotes, or "" if it was accepted.
func (h Handler) Press(ctx context.Context, client *repository.Client, p Press) (refused string, err error) {
	q := h.requestOf(client, p)
	a, err := q.press(ctx, p)
	if err != nil {
		return "", err
	}
	denied := a.rule == string(note.NoPermission) && a.refused == nil
	if a.rule == ruleOutdated || a.rule == ruleNothingToCancel || denied {
		refused = a.reply
		a.refused = &note.Refused{}
	} else if a.refused != nil {
		refused = link.ReplaceAllString(strings.ReplaceAll(note.Refusal(*a.refused), "```", "`"), "$1 ($2)")
	}
	if p.Run.Apply != nil {
		q.runPulls = slices.Concat(runview.Pulls(p.Run.Apply))
		q.cmd.Env = p.Run.Apply.Report.Env
	}
	action := cmp.Or(string(q.cmd.Verb), "retry")
	if p.Cancel {
		action = "cancel"
	} else if p.Drift.Env != "" {
		action = "drift"
	}
	return strings.TrimSpace(refused), q.audit(ctx, "button "+action, a)
}

var link = regexp.MustCompile(`\[([^\]]*)\]\((\S*)\)`)

const ruleOutdated = "outdated page"

func (q *request) press(ctx context.Context, p Press) (answer, error) {
	who, permission, err := repository.AccessOf(ctx, q.client.Forge, q.client.Repo, q.comment.Author)
	q.comment.Author.Login = cmp.Or(who.Login, p.Login)
	switch {
	case err != nil, permission != forges.Write && permission != forges.Admin:
		return answer{rule: string(note.NoPermission), reply: "Refused: this requires write permission on the repository, which your account does not have."}, err
	case q.cmd.Verb != "":
		return q.pressCommand(ctx, p)
	case p.Drift.Env != "":
		return q.checkDrift(ctx, p.Drift)
	case p.Number == 0:
		return q.pressOnRun(ctx, p)
	case p.Cancel:
		return q.canceller().cancelJobs(ctx, hosting.CancelFilter{Number: p.Number})
	}
	// A button names no head, so planning a fork still needs a comment that does.
	return q.withRole(ctx, reconcile.Anyone, q.plan)
}

// byChant reports whether the request is from chant's own account, whose comments are never commands.
func (q *request) byChant(ctx context.Context) (bool, error) {
	self, err := q.client.Forge.Self(ctx)
	return strings.EqualFold(self.Login, q.comment.Author.Login) && !q.client.SharedAccount, err
}

// pressCommand runs the request's command as a comment that is written now.
func (q *request) pressCommand(ctx context.Context, p Press) (answer, error) {
	if own, err := q.byChant(ctx); err != nil || own {
		return answer{rule: string(note.NoPermission), reply: "Refused: chant's own account cannot " + string(q.cmd.Verb) + "."}, err
	}
	// Each press needs its own ID, because the ledger takes only one approval for each URL, and one freeze for each Ref.
	id := q.NewID()
	q.comment.URL = q.Pages + p.URL + "#" + string(q.cmd.Verb) + "-" + id
	q.comment.Ref.Kind = engine.CommentKind("button-" + id)
	q.comment.CreatedAt = q.Now()
	return q.run(ctx, command.Parsed{})
}

// pressOnRun cancels or retries a run. It refuses a run that a newer one has replaced, because the page is then outdated.
func (q *request) pressOnRun(ctx context.Context, p Press) (answer, error) {
	a := p.Run.Apply
	newest, _, err := q.Store.NewestRun(ctx, q.client.Repo, a.Report.Env, a.Project)
	running, runningErr := q.Store.Running(ctx, q.client.Repo, a.Report.Env, a.Project)
	branch := cmp.Or(a.Branch, q.client.DefaultBranch)
	err = errors.Join(err, runningErr)
	switch {
	case err == nil && p.Cancel && slices.ContainsFunc(running, func(run hosting.Run) bool { return run.ID == p.Run.ID }):
		which := hosting.CancelFilter{Branch: branch, Env: a.Report.Env, Project: &a.Project}
		if len(running) > 1 {
			which.Run = p.Run.ID
		}
		return q.canceller().cancelJobs(ctx, which)
	case err != nil || newest.ID != p.Run.ID:
		return answer{rule: ruleOutdated, reply: "There is a later run of this environment."}, err
	case p.Cancel:
		return answer{rule: ruleOutdated, reply: "This run has already ended."}, nil
	case !newest.CanRetry():
		return answer{rule: ruleOutdated, reply: "This run is still running, or it succeeded."}, nil
	}
	return answer{rule: ruleApply}, q.Queue.RequestApply(ctx, q.client.Repo, branch, a.Report.Env, a.Project)
}
