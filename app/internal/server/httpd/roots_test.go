package httpd

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// declare gives every repository the roots, written as for stagetest.Readers. Pull request n has
// changed the nth, and has applied unless that root is stopped.
func (s *site) declare(stopped map[string]record.Stop, roots ...string) (remote string, merges []record.Merge) {
	const when = "2026-01-01T00:00:00.000Z"
	t := s.t
	remote = gittest.Bare(t)
	base := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: stagetest.Readers(t, "off", roots...)})
	files, first, tip := map[string][]byte{}, record.FirstRoots{Base: record.Base{Env: "prod", Commit: base}}, base
	for i, root := range roots {
		m := record.Merge{Base: tip, PR: new(i + 1), Env: "prod", Timestamp: when, Changed: strings.Fields(root)[:1], Approval: record.Approval{Status: "pending"}}
		m.Commit = gittest.Write(t, remote, gittest.Commit{Branch: "main"})
		files[record.MergePath("", "prod", m.Commit)], tip = m.JSON(), m.Commit
		merges = append(merges, m)
	}
	files[record.BasePath("", "prod")] = first.JSON()
	files[record.HoldsPath("", "prod")] = record.Holds{Env: "prod", Commit: tip, Stopped: stopped}.JSON()
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: files})
	clone := stagetest.NewClient(t, remote)
	s.server.Roots = &inventory.Reader{
		Stage: &stage.Stage{Dir: t.TempDir(), DefaultEnv: "prod", NewID: rand.Text, Fault: func(_ context.Context, err error) string { t.Error(err); return "" }},
		Open: func(context.Context, string) (*repository.Client, error) {
			return &repository.Client{Clone: clone.Clone, Ledger: clone.Ledger, DefaultBranch: "main"}, nil
		},
	}
	return remote, merges
}

// waitingRun stores an open pull request and an apply of it that waits for the returned approve command.
func (s *site) waitingRun(repo engine.Repo, env string, number int, edit func(*applying.Apply)) report.Line {
	t, ctx, f := s.t, s.t.Context(), s.server.Facts
	sources, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	must(t, err)
	part := stagetest.PlannedPart("net", changeset.Entry{Member: "net", Lexicon: "terraform", Planner: "terraform", Address: "aws_vpc.main", Type: "aws_vpc", Action: changeset.Update})
	part.Member.PlanDigest = &sources
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	must(t, err)
	line := report.Line{Op: "green-aaaaaaaaaaaa", Gate: "pr-apply", Digest: doc.Digest, Sources: sources.String()}
	a := &applying.Apply{Pass: applying.Pass{Set: &planning.PlanSet{Document: doc}}, Report: report.Report{
		Stage: report.Apply, Env: env, Head: strings.Repeat("a", 40), Op: line.Op, Gate: line.Gate, Digest: doc.Digest, ChangeSet: doc,
		Status: report.Refused, Refusal: report.NotApproved, Green: &report.Green{Approve: line.Comment(), Merges: []report.Merge{{PR: &number}}},
	}}
	if edit != nil {
		edit(a)
	}
	must(t, s.db.InLazyTx(ctx, func(tx *sql.Tx) error {
		_, _, err := f.Subjects.Raise(ctx, tx, store.Subject{RepoKey: repo.Key(), Kind: store.SubjectPull, Name: fmt.Sprint(number)}, s.now)
		return errors.Join(err, f.NewJournal(repo, env, "").SaveTx(ctx, tx, a.ShownWith(a.Report)),
			f.SaveDrift(ctx, tx, repo.Key(), storage.Drift{Env: env, CheckedAt: s.now, Roots: []string{"dns"}, InSync: []string{"cdn"}}))
	}))
	state := fmt.Sprintf(`[{"env":%q,"title":"Change number %d","author":"author-%[2]d-x"}]`, env, number)
	must(t, f.SavePost(ctx, repo, fmt.Sprint("state:", number), hosting.Post{Hash: state}))
	return line
}

func (s *site) operator() *visitor {
	v := s.visitor()
	v.token = operatorToken
	return v
}

// newBlockedSite has a failed root that blocks two others.
func newBlockedSite(t *testing.T) *site {
	t.Helper()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.declare(map[string]record.Stop{
		"net": {Cause: record.Failed}, "db": {Cause: record.Dependency, By: "net"}, "app": {Cause: record.Dependency, By: "net"},
		"a-queue-with-a-name-that-is-too-long-for-a-phone-screen": {Cause: record.After, By: "staging"},
	}, "dns", "net", "db net", "app db dns", "cdn dns", "a-queue-with-a-name-that-is-too-long-for-a-phone-screen")
	s.waitingRun(repo, "prod", 2, func(a *applying.Apply) {
		a.Report.Status, a.Report.Refusal, a.Report.Green.Approve = report.Failed, "", ""
		a.Report.Members = []report.Member{{Member: "net", Component: "net", Status: report.MemberFailed, Error: "the quota is exceeded"}}
	})
	return s
}

func TestRunsMarkARevertedPullRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.waitingRun(repo, "prod", 2, nil)
	const states = `[{"env":"dev","status":"applied"},{"env":"prod","status":"superseded: reverted or overwritten, so the apply of abc had none of it"}]`
	must(t, s.server.Facts.SavePost(t.Context(), repo, "state:2", hosting.Post{Hash: states}))
	s.operator().get("/runs").want(t, http.StatusOK, "(superseded in prod)")
}

func TestRootsShowHowFarTheirOwnRunIs(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	state := run.State{Order: []string{"net", "db", "app", "dns"}, Members: map[string]*run.MemberState{
		"net": {Member: "net", Status: run.Running},
		"db":  {Member: "db", Status: run.Failed},
		"app": {Member: "app", Status: run.Failed, Cancelled: true},
		"dns": {Member: "dns", Status: run.Applied},
	}}
	busy := record.Stop{Cause: record.Applying}
	s.declare(map[string]record.Stop{"net": busy, "db": busy, "app": busy, "dns": busy}, state.Order...)
	s.waitingRun(repo, "prod", 2, func(a *applying.Apply) {
		a.Report.Status = report.Planned
		a.Report.Refusal = ""
		a.State = state
	})
	s.waitingRun(repo, "prod", 3, nil)
	list := s.operator().get("/roots")
	for root, status := range map[string]string{"net": "applying", "db": "failed", "app": "cancelled", "dns": "applied"} {
		if list.find(`(>`+root+`<.*>`+status+`<.*href="/runs/2")`) == "" {
			t.Errorf("%s is not %s in run 2:\n%s", root, status, list.body)
		}
	}
}

func TestTwoClicksFindWhatBlocksAndWhy(t *testing.T) {
	t.Parallel()
	v := newBlockedSite(t).operator()
	list := v.get(v.get("/").find(`href="([^"]+)"><strong>prod`))
	for _, row := range []string{
		`<tbody>\n.*>net<.*failed to apply.*#2 Change number 2.*author-2-x.*none recorded.*not known`,
		`>app<.*waits for net`, `>dns<.*up to date.*#1 Title.*carol.*drifted`, `>cdn<.*#5.*in sync`,
	} {
		if list.find("("+row+")") == "" {
			t.Errorf("no row matches %s:\n%s", row, list.body)
		}
	}
	root := list.find(`href="([^"]+)"><strong>net`)
	v.get(root).want(t, http.StatusOK, "the quota is exceeded")
	v.get(root+"x").want(t, http.StatusNotFound, "Not found")
	run := v.get(list.find(`href="([^"]+)">see the error`))
	run.body, _, _ = strings.Cut(run.body, "<dl>")
	run.want(t, http.StatusOK, "the quota is exceeded")
	if n := strings.Count(v.get("/graph").body, `class="blocking"`); n != 2 {
		t.Errorf("%d lines lead to a blocked root, want 2", n)
	}
	if n := strings.Count(v.get("/roots?q=BLOCKED+net").body, "<tr><td>"); n != 2 {
		t.Errorf("the filter leaves %d roots, want 2", n)
	}
}
