package settle

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Press is a press of a cancel or retry button on a page.
type Press struct {
	Login  string
	Cancel bool // else retry
	// Number is the pull request whose plan is meant. If it is 0, Run is the apply that is meant.
	Number int
	Run    KeptRun
	URL    string // of the page, for the audit
}

// Press runs a button like the comments `chant cancel`, `chant plan` and `chant apply`, and audits it.
// It returns why the press was refused, with commands in backquotes, or "" if it was accepted.
func (c *Commander) Press(ctx context.Context, site *usecase.Site, p Press) (string, error) {
	a, err := c.press(ctx, site, p)
	if err = answered(&a, err); err != nil {
		return "", err
	}
	row := AuditRow{Actor: site.Repo.Instance.Principal(p.Login), Action: "button retry", Rule: a.rule, Result: a.result(), Detail: p.URL}
	if p.Cancel {
		row.Action = "button cancel"
	}
	var refused string
	switch {
	case a.refused != nil:
		refused = strings.Replace(note.Refusal(*a.refused), "Not counted:", "Refused:", 1)
	case a.rule == ruleOutdated, a.rule == ruleNothingToCancel:
		refused, row.Result = a.reply, string(Refused)
	}
	return strings.TrimSpace(strings.ReplaceAll(refused, "```", "`")), c.Audit.Audit(ctx, site.Repo, row)
}

const ruleOutdated = "outdated page"

func (c *Commander) press(ctx context.Context, site *usecase.Site, p Press) (answer, error) {
	permission, err := usecase.PermissionOf(ctx, site.Forge, site.Repo, p.Login)
	if err != nil {
		return answer{}, fmt.Errorf("reading the permission of %s: %w", p.Login, err)
	}
	if permission != forges.Write && permission != forges.Admin {
		return refusal(note.NoPermission, note.Refused{Names: []string{p.Login}}), nil
	}
	as := forges.Comment{Ref: engine.CommentRef{Number: p.Number}, Author: engine.Actor{Login: p.Login}}
	switch {
	case p.Number == 0:
		return c.pressOnRun(ctx, site, as, p)
	case p.Cancel:
		return c.cancelJobs(ctx, site, as, CancelFilter{Number: p.Number})
	}
	// No head is given, so the plan of a fork still needs a comment that names it.
	return c.plan(ctx, site, as, command.Command{Verb: command.Plan})
}

// pressOnRun acts on one environment and project, and only while the run is its newest.
func (c *Commander) pressOnRun(ctx context.Context, site *usecase.Site, as forges.Comment, p Press) (answer, error) {
	a := p.Run.Apply
	newest, _, err := c.Facts.NewestRun(ctx, site.Repo, a.Report.Env, a.Member)
	if err != nil {
		return answer{}, err
	}
	branch := cmp.Or(a.Branch, site.DefaultBranch)
	switch running := newest.Status == RunRunning; {
	case newest.ID != p.Run.ID:
		return answer{rule: ruleOutdated, reply: "There is a later run of this environment."}, nil
	case p.Cancel && running:
		return c.cancelJobs(ctx, site, as, CancelFilter{Branch: branch, Env: a.Report.Env, Member: &a.Member})
	case p.Cancel:
		return answer{rule: ruleOutdated, reply: "This run has already ended."}, nil
	case !newest.CanRetry():
		return answer{rule: ruleOutdated, reply: "This run is still running, or it succeeded."}, nil
	}
	return answer{rule: ruleApply}, c.Requests.RequestApply(ctx, site.Repo, branch, a.Report.Env, a.Member)
}

// CanRetry reports whether a run ended with changes left to apply.
func (k KeptRun) CanRetry() bool {
	status := k.Apply.Report.Status
	return k.Status != RunRunning && status != report.Applied && status != report.Nothing
}
