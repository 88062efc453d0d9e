package commands

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// pressed records what a button does. Its embedded interfaces are nil.
type pressed struct {
	forges.Forge
	hosting.Store
	hosting.Queue

	newest hosting.Run
	did    []string
}

func (*pressed) Permission(_ context.Context, _ engine.Repo, login string) (forges.Permission, error) {
	return map[string]forges.Permission{"writer": forges.Write, "chant": forges.Admin, "reader": forges.Read}[login], nil
}

func (p *pressed) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := p.Permission(ctx, repo, who.Login)
	return who, permission, err
}

func (*pressed) Self(context.Context) (engine.Actor, error) { return engine.Actor{Login: "Chant"}, nil }

func (p *pressed) NewestRun(context.Context, engine.Repo, string, string) (hosting.Run, bool, error) {
	return p.newest, true, nil
}

func (p *pressed) Running(context.Context, engine.Repo, string, string) ([]hosting.Run, error) {
	if p.newest.Status != hosting.RunRunning {
		return nil, nil
	}
	return []hosting.Run{p.newest}, nil
}

func (p *pressed) RequestApply(_ context.Context, _ engine.Repo, branch, env, projectName string) error {
	p.did = append(p.did, fmt.Sprint("apply ", []string{branch, env, projectName}))
	return nil
}

func (p *pressed) Cancel(_ context.Context, _ engine.Repo, which hosting.CancelFilter, by string) ([]string, error) {
	what := fmt.Sprint("#", which.Number)
	if which.Project != nil {
		what = fmt.Sprint([]string{which.Branch, which.Env, *which.Project})
	}
	p.did = append(p.did, "cancel "+what+" by "+by)
	return []string{what}, nil
}

func (p *pressed) Audit(_ context.Context, _ engine.Repo, row hosting.AuditRow) error {
	p.did = append(p.did, row.Actor+" "+row.Action+" "+row.Result)
	return nil
}

func TestPress(t *testing.T) {
	t.Parallel()
	run := func(id int64, status hosting.RunStatus, result report.Status) hosting.Run {
		return hosting.Run{ID: id, Status: status, Apply: &applying.Apply{Branch: "main", Project: "net", Report: report.Report{Env: "prod", Status: result}}}
	}
	failed, running, applied := run(1, hosting.RunEnded, report.Failed), run(2, hosting.RunRunning, report.Planned), run(3, hosting.RunEnded, report.Applied)
	for _, c := range []struct {
		press        Press
		newest       hosting.Run
		refusal, did string
	}{
		{Press{Login: "writer", Run: failed}, failed, "", "apply [main prod net], github:writer button retry counted"},
		{Press{Login: "writer", Run: running, Cancel: true}, running, "", "cancel [main prod net] by writer, github:writer button cancel counted"},
		{Press{Login: "writer", Number: 7, Cancel: true}, running, "", "cancel #7 by writer, github:writer button cancel counted"},
		{Press{Login: "chant", Number: 7, Approve: report.Line{Op: "pr-7"}}, failed, "own account", "github:chant button approve refused"},
		{Press{Login: "reader", Run: failed}, failed, "write permission", "github:reader button retry refused"},
		{Press{Login: "reader", Number: 7, Cancel: true}, running, "write permission", "github:reader button cancel refused"},
		{Press{Login: "writer", Run: failed, Cancel: true}, running, "later run", "github:writer button cancel refused"},
		{Press{Login: "writer", Run: failed, Cancel: true}, failed, "already ended", "github:writer button cancel refused"},
		{Press{Login: "writer", Run: running}, running, "still running", "github:writer button retry refused"},
		{Press{Login: "writer", Run: applied}, applied, "succeeded", "github:writer button retry refused"},
	} {
		p := &pressed{newest: c.newest}
		commander := Handler{Host: &hosting.Host{Store: p, Queue: p, Audit: p}}
		client := &repository.Client{Repo: engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}}, Forge: p}
		refusal, err := commander.Press(t.Context(), client, c.press)
		if did := strings.Join(p.did, ", "); err != nil || did != c.did || !strings.Contains(refusal, c.refusal) || c.refusal == "" && refusal != "" {
			t.Errorf("%+v: refusal %q, error %v, did: %s", c.press, refusal, err, did)
		}
	}
}
