//go:build e2e || soak

// Package stages_test runs the stages on real git repositories, with a planner and a forge in memory.
package stages_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// estate runs the stages on a git repository, with a planner and a forge in memory.
type estate struct {
	*stage.Stage

	t       *testing.T
	remote  string
	base    *repository.Client
	planner *valuePlanner
	forge   *memoryForge
	tip     string
	said    []string
	cancel  *runctl.Signal  // of the running apply
	earlier *applying.Apply // what a server would pass to the next apply
}

const (
	estateTF          = "roots/app/main.tf"
	estateDeclaration = `{"name": "e", "schema": 1, "minReader": "0.108.0", "x-bot": {"tick": false, "envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]},
		"ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["test"]}, "require": ["check"]}}}`
)

// valuePlanner makes a resource with a provisioner of each line "# name = value".
type valuePlanner struct {
	stagetest.Stub

	version string
	state   map[string]string
	next    map[string]map[string]string // by root
	// downloads are those of every plan. A root fails to plan while it is down.
	downloads []terraform.Download
	down      string
	// before runs as a root's apply starts. Its error fails the apply.
	before func(root string) error
	// denied is the root that every policy denies.
	denied string
	// replaced counts the replacements that have started.
	replaced int
}

// memoryForge has comments on pull request 1 only. Everyone but mallory may write, and root is an administrator.
type memoryForge struct {
	stagetest.NoHistory

	pulls    map[int]*engine.Change
	comments []forges.Comment
}

type noJournal struct{}

// newEstate has the root app with the values x, y and z, and a root with one value for each letter.
func newEstate(t *testing.T, letters ...string) *estate {
	t.Helper()
	e := &estate{t: t, remote: gittest.Bare(t), forge: &memoryForge{pulls: map[int]*engine.Change{}}}
	e.planner = &valuePlanner{version: "1.0", state: map[string]string{"x": "1", "y": "1", "z": "1"}, next: map[string]map[string]string{}}
	e.Stage = &stage.Stage{Kinds: builtin.Kinds(), Drivers: e.planner, Credentials: stage.OneSet(nil), Dir: t.TempDir(), Now: time.Now, NewID: uuid.NewString}
	e.cloneAgain()
	files := stagetest.Readers(t, "off", append(letters, "app")...)
	for _, name := range letters {
		files["roots/"+name+"/main.tf"], e.planner.state[name] = []byte("# "+name+" = 1\n"), "1"
	}
	for _, name := range append(letters, "app") {
		// This makes the comments in main.tf count as code.
		files["roots/"+name+"/text.tf"] = []byte(`locals { text = file("main.tf") }` + "\n")
	}
	files["scripts/run.sh"] = []byte("reviewed\n")
	files["chant.workspace.json"], files["README.md"] = []byte(estateDeclaration), []byte("text\n")
	files[estateTF] = []byte("# x = 1\n#\n#\n# y = 1\n#\n#\n# z = 1\n#\n#\n# runs reviewed\n")
	e.tip = gittest.Write(t, e.remote, gittest.Commit{Branch: "main", Files: files})
	return e
}

// cloneAgain gives chant an empty clone, as on a new machine.
func (e *estate) cloneAgain() {
	e.base = stagetest.NewClient(e.t, e.remote)
	e.base.Repo.Instance = engine.Instance{Kind: engine.GitHub, Host: "github.com"}
	e.base.Forge, e.base.Leases = e.forge, lease.Open(e.base.Clone, "test:1:00000000", lease.SystemClock())
}

func (e *estate) check(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *estate) client() *repository.Client { return new(*e.base) }

func (e *estate) git(args ...string) string {
	return strings.TrimSpace(gittest.Run(e.t, e.remote, args...))
}

// edit commits a replacement in a file to a pull request, which it opens if needed.
func (e *estate) edit(number int, file, from, to string) {
	if e.forge.pulls[number] == nil {
		e.forge.pulls[number] = &engine.Change{Number: number, Head: e.tip, ForkPoint: e.tip, BaseBranch: "main", State: engine.Open, Author: engine.Actor{Login: "bob"}}
	}
	p := e.forge.pulls[number]
	text := strings.Replace(e.git("show", p.Head+":"+file), from, to, 1) + "\n"
	p.Head = gittest.Write(e.t, e.remote, gittest.Commit{Branch: fmt.Sprint("pr", number), From: p.Head, Message: to, Files: map[string][]byte{file: []byte(text)}})
}

func (e *estate) plan(number int) planning.PullPlan {
	e.t.Helper()
	client, head := e.client(), e.forge.pulls[number].Head
	e.check(client.FetchTip(e.t.Context(), "main", e.tip))
	e.check(client.FetchHead(e.t.Context(), number, head))
	plans, _, err := planning.PlanPull(e.t.Context(), e.Stage, planning.PullInput{Client: client, Head: head, BaseTip: e.tip, BaseBranch: "main", Number: number, Dir: e.t.TempDir()})
	e.check(err)
	approval, err := approving.PullApproval(e.t.Context(), e.Stage, client, plans[0], func() (engine.Change, error) { return *e.forge.pulls[number], nil })
	e.check(err)
	plans[0].Report.SetApproval(approval)
	return plans[0]
}

func (e *estate) tryApprove(op string, d digest.Digest, in approving.HandApproval) (approving.HandApproved, error) {
	var err error
	in.Client = e.client()
	in.Declaration, err = in.Client.Declaration(e.t.Context(), e.tip)
	e.check(err)
	in.Approval.Op, in.Approval.Gate, in.Approval.By, in.Approval.Digest = op, "pr-apply", cmp.Or(in.Approval.By, "github:alice"), d
	return approving.Approve(e.t.Context(), e.Stage, in)
}

// approved opens a pull request on the root, and approves its plan with the report.
func (e *estate) approved(number int, from, to string) {
	e.t.Helper()
	e.edit(number, estateTF, from, to)
	p := e.plan(number)
	_, err := e.tryApprove(p.Report.Op, p.Report.Digest, approving.HandApproval{Document: p.Set.Document, Shown: p.Set.Shown()})
	e.check(err)
}

func (e *estate) revoke(op string) {
	act := gate.Act{Op: op, Gate: "pr-apply", By: "github:alice"}
	ops, err := approving.OpsToRevoke(e.t.Context(), e.client(), &project.Declaration{}, "", act)
	e.check(err)
	for _, act.Op = range ops {
		_, err := approving.Revoke(e.t.Context(), e.Stage, e.client(), approving.Revocation{Act: act})
		e.check(err)
	}
}

// merge squashes a pull request and records it.
func (e *estate) merge(number int) record.Merge {
	e.t.Helper()
	tree := e.git("merge-tree", "--write-tree", e.tip, e.forge.pulls[number].Head)
	return e.land(number, e.git("-c", "user.name=forge", "-c", "user.email=forge@example.com", "commit-tree", tree, "-p", e.tip, "-m", "Squash"))
}

func (e *estate) land(number int, commit string) record.Merge {
	e.t.Helper()
	p := e.forge.pulls[number]
	p.State, p.MergeCommit, p.MergedAt, e.tip = engine.Merged, commit, time.Now(), commit
	e.git("update-ref", "refs/heads/main", commit)
	records, err := recording.Record(e.t.Context(), e.Stage, recording.RecordInput{
		Client: e.client(), Branch: "main", Tip: e.tip, Plans: recording.NoPlans{}, Comments: cijob.StageComments{}, Progress: func(line string) { e.said = append(e.said, line) },
	})
	if _, retry := errors.AsType[*recording.Unplanned](err); !retry {
		e.check(err)
	}
	return records[len(records)-1]
}

func (e *estate) applyAt(commit string) *applying.Apply {
	e.t.Helper()
	e.git("update-ref", "refs/tags/ci/green/"+commit, commit)
	e.cancel = runctl.NewSignal(e.t.Context())
	a, err := applying.Run(runctl.With(e.t.Context(), runctl.Options{Cancel: e.cancel}), e.Stage, applying.ApplyInput{Client: e.client(), Branch: "main", Env: "prod", Dir: e.t.TempDir(), Journal: noJournal{}, Comments: cijob.StageComments{}, Earlier: e.earlier})
	e.check(err)
	return a
}

// apply applies the tip and compares the values of x, y and z afterwards.
func (e *estate) apply(want string) *applying.Apply {
	e.t.Helper()
	a, state := e.applyAt(e.tip), e.planner.state
	if got := state["x"] + state["y"] + state["z"]; got != want {
		e.t.Fatalf("the state is %s, want %s: %s %+v", got, want, a.Report.Message, a.Report.Green.Cover)
	}
	return a
}

func (p *valuePlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}
func (*valuePlanner) Parallel() int                                      { return 1 }
func (*valuePlanner) Own(string, string, project.Root) ([]string, error) { return []string{"."}, nil }

// destroyed is the value with which a plan reports that it destroys an object.
const destroyed = "0"

func (p *valuePlanner) Plan(_ context.Context, t engine.Target, _ engine.Sink) (engine.Planned, error) {
	if t.Member == p.down {
		return engine.Planned{}, engine.Tell(errors.New("the registry is down"))
	}
	text, err := os.ReadFile(filepath.Join(t.Worktree, t.Root.Dir, "main.tf"))
	part := stagetest.PlannedPart(t.Member)
	state, next := map[string]string{}, map[string]string{}
	p.next[t.Member] = next
	stored := &terraform.Stored{Objects: map[string]string{}}
	for _, m := range regexp.MustCompile(`# (\w) = (\d)`).FindAllStringSubmatch(string(text), -1) {
		if stored.After++; t.Destroy {
			m[2], stored.After = "", 0
		}
		if p.state[m[1]] != "" {
			stored.Resources, stored.Objects[m[1]] = stored.Resources+1, "a."+m[1]
		}
		if m[2] == destroyed && p.state[m[1]] != "" {
			stored.SetDestroys(map[string]string{m[1]: "a." + m[1]})
			stored.DeletedTypes = []string{"a"}
		}
		if state[m[1]], next[m[1]] = p.state[m[1]], m[2]; p.state[m[1]] != m[2] {
			part.Entries = append(part.Entries, changeset.Entry{
				Member: t.Member, Lexicon: "terraform", Planner: "terraform", Address: "a." + m[1], Type: "a", Action: changeset.Update,
				Attributes: []changeset.Attribute{{Path: "value", Before: digest.StringOf(p.state[m[1]]), After: digest.StringOf(m[2])}},
			})
		} else if slices.Contains(t.Replace, "a."+m[1]) {
			part.Entries = append(part.Entries, changeset.Entry{Member: t.Member, Lexicon: "terraform", Planner: "terraform", Address: "a." + m[1], Type: "a", Action: changeset.Replace})
		}
	}
	*part.Member.PlanDigest, _ = digest.Of("test", digest.StringOf(fmt.Sprint(state, next, t.Replace)))
	code := terraform.RunsCode{Provisioners: []terraform.Provisioner{{Address: "a.x", Type: "local-exec"}}}
	stored.Empty = stored.Resources == 0
	planned := engine.Planned{Part: part, Stored: stored, NoChanges: len(part.Entries) == 0, Engine: p.version, Code: code, Evidence: &terraform.Evidence{Downloads: p.downloads}}
	if t.Instance != "" {
		planned.State = t.Instance + "/" + t.Member
	}
	for _, check := range t.Checks {
		planned.Details.Findings = append(planned.Details.Findings, terraform.Finding{Policy: check.Name, Level: terraform.Passed})
		if t.Member == p.denied && !planned.NoChanges {
			planned.Evidence.Objections = append(planned.Evidence.Objections, terraform.Objection{Rule: check.Name, Message: "no", Owners: check.Approvers, Count: 1})
		}
	}
	return planned, err
}

func (p *valuePlanner) Inspect(ctx context.Context, t engine.Target) (engine.Planned, error) {
	return (&valuePlanner{state: p.state, down: p.down, next: map[string]map[string]string{}}).Plan(ctx, t, nil)
}

func (p *valuePlanner) Apply(_ context.Context, plan engine.Planned, _ engine.Sink) (engine.Outcome, error) {
	if err := plan.Target.Ready(); err != nil {
		return engine.Outcome{}, err
	}
	if slices.ContainsFunc(plan.Part.Entries, func(e changeset.Entry) bool { return e.Action == changeset.Replace }) {
		p.replaced++
	}
	if p.before != nil {
		if err := p.before(plan.Target.Member); err != nil {
			return engine.Outcome{}, engine.Tell(err)
		}
	}
	maps.Copy(p.state, p.next[plan.Target.Member])
	return engine.Outcome{}, nil
}

// Reviews has an approving review by everyone.
func (f *memoryForge) Reviews(context.Context, engine.Repo, int) (all []forges.ReviewVerdict, _ error) {
	for _, login := range []string{"alice", "bob", "carol"} {
		all = append(all, forges.ReviewVerdict{Author: engine.Actor{Login: login}, State: "APPROVED"})
	}
	return all, nil
}

func (f *memoryForge) Change(_ context.Context, _ engine.Repo, number int) (engine.Change, error) {
	return *f.pulls[number], nil
}

func (f *memoryForge) ChangesOfCommit(context.Context, engine.Repo, string) ([]engine.Change, error) {
	var all []engine.Change
	for _, p := range f.pulls {
		all = append(all, *p)
	}
	return all, nil
}

func (*memoryForge) Authors(context.Context, engine.Repo, int) (forges.Authors, error) {
	return forges.Authors{}, nil
}

func (*memoryForge) Repository(_ context.Context, repo engine.Repo) (engine.Repo, forges.RepoInfo, error) {
	return repo, forges.RepoInfo{HTMLURL: "https://forge.test/acme/infra"}, nil
}

func (*memoryForge) Permission(_ context.Context, _ engine.Repo, login string) (forges.Permission, error) {
	return cmp.Or(map[string]forges.Permission{"mallory": forges.Read, "root": forges.Admin}[login], forges.Write), nil
}

func (f *memoryForge) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := f.Permission(ctx, repo, who.Login)
	return who, permission, err
}

func (f *memoryForge) RecentComments(_ context.Context, _ engine.Repo, number int) ([]forges.Comment, error) {
	if number != 1 {
		return nil, nil
	}
	return append([]forges.Comment(nil), f.comments...), nil
}

func (*memoryForge) FindNote(context.Context, engine.Repo, int, string) (forges.Note, error) {
	return forges.Note{}, forges.ErrNotFound
}

func (*memoryForge) React(context.Context, engine.Repo, engine.CommentRef, forges.Reaction) error {
	return nil
}

func (*memoryForge) Self(context.Context) (engine.Actor, error) {
	return engine.Actor{Login: "robot"}, nil
}

func (*memoryForge) CommitComments(context.Context, engine.Repo, string) ([]forges.Comment, error) {
	return nil, nil
}

func (f *memoryForge) Comment(_ context.Context, _ engine.Repo, ref engine.CommentRef) (forges.Comment, error) {
	return f.comments[ref.ID], nil
}

func (noJournal) Save(context.Context, *applying.Apply) error { return nil }
