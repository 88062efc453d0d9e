// Package recording writes a merge record for each commit of a branch: what it planned, who wrote it and which
// approval covers it. Applies decide from these records. It also answers whether an open pull request is approved, so
// that both use the same code, and it tags the commits whose checks have passed. Start at [Record].
//
// It uses these terms:
//
//   - The ledger is the git branch where chant keeps its records.
//   - The mainline is the sequence of commits that a branch has pointed to.
//   - A landing is one step along it: a merge, which may have several commits, or a pushed commit.
//   - The merges below a plan are the earlier ones that are not applied yet. The plan shows their changes too.
//   - A gate is a point where a run waits for an approval. Its basis is the approval that a plan is compared with.
//   - A member is one root or step in a plan. Its source is the hash of its files and settings.
//   - A provisional record is that of a plan which failed, perhaps only for now. It is written again later.
//   - A rewrite is a force push or reset that removed a deployed commit.
package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// StoredPlan is a saved plan of a pull request.
type StoredPlan struct {
	Tree     string // git tree that was planned
	Status   string // of its report
	Document *changeset.Document
	Shown    guards.Shown
}

// PullPlans looks up stored plans.
type PullPlans interface {
	PullPlan(ctx context.Context, repo engine.Repo, number int, head, env, projectName string) (StoredPlan, bool, error)
}

// NoPlans is the PullPlans of a host without a store. Every merge is planned again.
type NoPlans struct{}

// PullPlan finds nothing.
func (NoPlans) PullPlan(context.Context, engine.Repo, int, string, string, string) (StoredPlan, bool, error) {
	return StoredPlan{}, false, nil
}

// CommentReader records the approve and revoke comments of a pull request before its merge is recorded.
type CommentReader interface {
	ReadPull(ctx context.Context, st *stage.Stage, in RecordInput, env project.Env, projectName string, change engine.Change) error
}

// RecordInput is what a branch's merges are recorded from.
type RecordInput struct {
	Client *repository.Client
	Branch string
	Tip    string // the branch's tip now
	Plans  PullPlans
	// Env limits recording to one environment; "" means all.
	Env string
	// Gate overrides the environment's gate.
	Gate string
	// RequireReview adds the review rule.
	RequireReview bool
	// OnlyProject limits recording to Project, for a job that has only that project's credentials.
	OnlyProject bool
	Project     string
	// Comments reads a pull request's approvals from the forge before its merge is recorded. On a server, which has read
	// the comments already, it reads only reviews. It may be nil.
	Comments CommentReader
	// Since is the commit after which the first recording starts, unless the previous green commit is older.
	Since string
	// ServerOnly skips the environments that run in CI.
	ServerOnly bool
	// Held is asked about each merged pull request. It may be nil.
	Held runctl.Held
	// LastTry makes the record of a planner failure final even if it may be temporary. See Unplanned.
	LastTry  bool
	Progress func(line string) // nil for none
}

// Record writes the missing merge records of a branch's mainline, oldest first, for every
// environment and project. It returns the records written, even with an error. After an *Unplanned
// error, the caller should try again.
func Record(ctx context.Context, st *stage.Stage, in RecordInput) ([]record.Merge, error) {
	if err := in.Client.FetchTip(ctx, in.Branch, in.Tip); err != nil {
		return nil, err
	}
	b, err := in.Client.BoundAt(ctx, in.Tip)
	if err != nil {
		return nil, err
	}
	if in.OnlyProject {
		b = repository.NewBound(b.Declaration, []string{in.Project})
	}
	var written []record.Merge
	var unplanned error
	order, err := in.recordingOrder(ctx, b, b.EnvsOf(in.Branch, st.DefaultEnv))
	if err != nil {
		return nil, err
	}
	for _, env := range slices.Concat(order...) {
		if in.Env != "" && env.Name != in.Env {
			continue
		}
		if in.ServerOnly && env.InCI() {
			continue
		}
		env.Gate = cmp.Or(in.Gate, env.Gate)
		env.RequireReview = env.RequireReview || in.RequireReview
		if err := RestartIfRewritten(ctx, st, in.Client, in.Branch, env.Name); err != nil {
			return written, err
		}
		due, err := in.landings(ctx, b, env)
		if err != nil {
			return written, err
		}
		records, err := recordAll(ctx, st, in, b, guards.PolicyOf(b.Declaration, env), due)
		written = append(written, records...)
		if _, later := errors.AsType[*Unplanned](err); later {
			unplanned = errors.Join(unplanned, err)
		} else if err != nil {
			return written, err
		}
	}
	return written, unplanned
}

// recordAll records one environment's commits in order.
func recordAll(ctx context.Context, st *stage.Stage, in RecordInput, b repository.Bound, p guards.Policy, due []landing) ([]record.Merge, error) {
	var written []record.Merge
	var unplanned error
	for _, l := range due {
		r, err := planCommit(ctx, st, in, b, p, l)
		var records []record.Merge
		if err == nil {
			records, err = r.write(ctx)
		}
		if err != nil {
			return written, fmt.Errorf("recording %s in %s: %w", l.commit.SHA, p.Env.Name, err)
		}
		written = append(written, records...)
		if i := slices.IndexFunc(r.drafts, r.provisional); i >= 0 && l.commit.SHA == in.Tip {
			unplanned = &Unplanned{Commit: l.commit.SHA, Message: r.drafts[i].message}
		}
	}
	return written, unplanned
}

// planCommit plans one commit, and reads who wrote and reviewed the pull request
// it merged.
func planCommit(ctx context.Context, st *stage.Stage, in RecordInput, b repository.Bound, p guards.Policy, l landing) (*recording, error) {
	if p.ReviewRules && in.Client.Forge == nil {
		return nil, repository.ErrNoReviews // without the forge, the authors are unknown and could approve
	}
	r := &recording{Stage: st, in: in, landing: l}
	// First check whether an unread comment or review blocks this record. If one is read in the meantime, the reviews
	// and ledger records that are loaded below then include its effect.
	if err := r.readHold(ctx); err != nil {
		return nil, err
	}
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	if rewrite := rewriteOf(snap, b, p.Env.Name); rewrite != nil && rewrite.Commit == l.commit.SHA {
		r.rewrite = rewrite
	}
	merged, err := r.policyAtBase(ctx, b, p)
	if err == nil {
		merged = guards.Under(merged, repository.Enforced(in.Client, p.Env.Name))
		r.policy, _, err = guards.WithContents(ctx, in.Client, merged, l.commit.SHA) // the apply does the same
	}
	if err != nil {
		return nil, err
	}
	reviewed, err := r.underReview(ctx, b)
	reviewed = reviewed || p.ReviewRules
	if err == nil {
		err = r.readPeople(ctx, reviewed)
	}
	if err == nil && reviewed {
		err = r.addRestoredAuthors(ctx, snap, b)
	}
	if err == nil && r.rewrite != nil {
		return r, r.draftRewrite(ctx, b, reviewed)
	}
	if err == nil {
		r.drafts, err = r.plan(ctx, b, span{r.base(), r.commit.SHA})
	}
	for i := 0; i < len(r.drafts) && err == nil; i++ {
		if in.Comments != nil && r.merged {
			err = in.Comments.ReadPull(ctx, st, in, r.policy.Env, r.drafts[i].projectName, r.change)
		}
		if err == nil {
			err = r.approveByMerge(ctx, r.drafts[i])
		}
		if err == nil {
			r.drafts[i].reproduced, err = r.reproduce(ctx, r.drafts[i])
		}
	}
	if err == nil && r.merged {
		err = r.addRepeated(ctx, b)
	}
	return r, err
}

// recording is the state of recording one commit in one environment.
type recording struct {
	*stage.Stage
	landing
	in      RecordInput
	policy  guards.Policy
	authors []string
	// accounts are those of the authors, as far as they are known.
	accounts record.Accounts
	rule     *gate.ReviewRule
	drafts   []draftRecord
	// rewrite is set if this is the first landing after a force push.
	rewrite *record.Rewrite
	// hold is set if an unread comment or review may have revoked the pull request's approval.
	hold *HeldError
}

// draftRecord is the commit's plan in one workspace project, before its approval is decided.
type draftRecord struct {
	projectName string
	plan        StoredPlan
	message     string // why there is no plan
	// reproduced is the approved plan, where it had to be made again.
	reproduced StoredPlan
	uncertain  bool // a member's failure may be temporary
}

// plan plans the commit in its own workspace projects and in those of the branch's tip. An invalid commit is recorded
// as failed, so it covers nothing and blocks no later record.
func (r *recording) plan(ctx context.Context, b repository.Bound, changes span) ([]draftRecord, error) {
	dir := filepath.Join(r.Dir, "record", r.NewID())
	defer os.RemoveAll(dir)
	checkout, release, err := repository.Borrow(ctx, r.in.Client, r.commit.SHA, filepath.Join(dir, "tree"))
	problem := repository.ForUser(err)
	if err != nil && problem == nil {
		return nil, err
	}
	var drafts []draftRecord
	if problem == nil {
		defer release()
		for _, proj := range checkout.Workspace.Projects {
			if r.in.OnlyProject && proj.ProjectName != r.in.Project {
				continue
			}
			d, found, err := r.underFormerName(ctx, b, checkout.Workspace.Declaration, proj.ProjectName)
			if err == nil && !found {
				d, err = r.planProject(ctx, checkout, proj, changes, dir)
			}
			if err != nil {
				return nil, err
			}
			drafts = append(drafts, d)
		}
	}
	for _, projectName := range repository.ProjectsOf(b) {
		switch {
		case problem != nil:
			drafts = append(drafts, notPlannedDraft(projectName, problem.Error()))
		case !slices.ContainsFunc(drafts, func(d draftRecord) bool { return d.projectName == projectName }):
			drafts = append(drafts, draftRecord{projectName: projectName, plan: StoredPlan{Status: string(report.Nothing)}})
		}
	}
	return drafts, nil
}

// maxMessage bounds what a record quotes, in characters.
const maxMessage = 500

func notPlannedDraft(projectName, why string) draftRecord {
	if text := []rune(redact.Text(why)); len(text) > maxMessage {
		why = string(text[:maxMessage]) + "..."
	} else {
		why = string(text)
	}
	return draftRecord{projectName: projectName, plan: StoredPlan{Status: string(report.PlanFailed)}, message: why}
}

// planProject reuses the pull request's stored plan if it was made from the merged tree, and otherwise plans the merge
// commit.
func (r *recording) planProject(ctx context.Context, checkout *repository.Checkout, proj project.Project, changes span, dir string) (draftRecord, error) {
	if r.merged {
		stored, found, err := r.in.Plans.PullPlan(ctx, r.in.Client.Repo, r.change.Number, r.change.Head, r.policy.Env.Name, proj.ProjectName)
		if err != nil {
			return draftRecord{}, err
		}
		// Do not reuse an empty plan. It may have been made after the merge, while the forge still showed the pull
		// request as open.
		reusable := found && stored.Tree == r.commit.Tree && stored.Status == string(report.Planned)
		if reusable && r.sameRules(ctx, proj.ProjectName, stored) {
			origin := planning.OriginOf(stored.Shown)
			origin.Base = r.base()
			origin.Head = r.commit.SHA
			stored.Shown.Origin = &origin
			return draftRecord{projectName: proj.ProjectName, plan: stored}, nil
		}
	}
	started := r.Now()
	set, err := planning.PlanMembers(ctx, r.Stage, planning.PlanInput{
		Client: r.in.Client, Checkout: checkout, Project: proj, Env: r.policy.Env, Envs: r.policy.Envs,
		Base: changes.from, Head: changes.to, Onto: r.base(), RunDir: filepath.Join(dir, "run", planning.SafeName(proj.ProjectName)), Progress: r.in.Progress,
	})
	if problem := repository.ForUser(err); problem != nil {
		return notPlannedDraft(proj.ProjectName, problem.Error()), nil
	}
	if err != nil {
		return draftRecord{}, err
	}
	set.SetOrigin(r.base(), r.commit.SHA, started)
	set.PrintWarnings(r.in.Progress)
	d := draftRecord{projectName: proj.ProjectName, plan: StoredPlan{Tree: r.commit.Tree, Status: string(planning.PlanStatus(set)), Document: set.Document, Shown: set.Shown()}}
	err = d.noteFailures(set)
	return d, err
}

// noteFailures stores the message of the first member that failed to plan, and whether the failures may be temporary.
// They are not if one is the user's error. A failure of this host is returned as an error.
func (d *draftRecord) noteFailures(set *planning.PlanSet) error {
	userError := false
	for _, name := range slices.Sorted(maps.Keys(set.Members)) {
		m := set.Members[name]
		switch {
		case m.Error == "":
			continue
		case isHostFailure(m.Cause):
			return fmt.Errorf("planning %s: %w", name, m.Cause)
		case repository.ForUser(m.Cause) == nil:
			d.uncertain = true
		default:
			userError = true
		}
		if d.message == "" {
			d.message = notPlannedDraft("", name+": "+m.Error).message
		}
	}
	d.uncertain = d.uncertain && !userError
	return nil
}

// isHostFailure reports whether an error comes from this host rather than from the planner.
func isHostFailure(err error) bool {
	var file *fs.PathError
	var call *os.SyscallError
	interrupted := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	return interrupted || errors.As(err, &file) || errors.As(err, &call)
}
