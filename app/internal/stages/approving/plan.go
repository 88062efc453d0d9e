package approving

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// manualPlan is the plan that an approval on the command line is for.
type manualPlan struct {
	approval gate.Approval
	document *changeset.Document // nil if unavailable
	files    []ledger.File
	waited   bool // a plan with the digest has waited at the gate
}

// plan finds the plan that an approval is for: in the approver's report, or else among those stored for the gate.
func (in HandApproval) plan(snap *ledger.Snapshot, a gate.Approval) (p manualPlan, err error) {
	p.approval = a
	prefix := project.LedgerPrefix(in.Project)
	origin := planning.OriginOf(in.Shown)
	waiting, err := guards.WaitingPlans(snap, prefix, gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	if err != nil {
		return p, err
	}
	shown := in.Shown.Side(in.Document)
	p.waited = len(waiting) > 0
	if a.Sources != "" {
		p.document, _, err = guards.WaitingFor(snap, prefix, a)
		if err != nil {
			return p, in.withCurrentLine(snap, a, err)
		}
	}
	sameSources := a.Sources == "" || shown.Has(a.Sources)
	sameCommits := cmp.Or(a.Head, origin.Head) == origin.Head && cmp.Or(a.Base, origin.Base) == origin.Base
	same := sameSources && sameCommits
	if same && p.waited {
		same = slices.ContainsFunc(waiting, func(w guards.WaitingPlan) bool { return shown.Has(w.Sources) })
	}
	reported := in.Document != nil && in.Document.Verify() && guards.BindsDocument(in.Document, a.Digest)
	switch {
	case reported && same:
		p.approval = in.Shown.Bind(a)
		p.document = in.Document
		p.files, p.approval.Sources, err = guards.ApprovalFiles(prefix, in.Document, in.Shown)
	case reported && in.ReportNamed:
		err = repository.Refusef("the report that --from names has this digest but other sources than the plan at %s %s", a.Op, a.Gate)
	case a.Sources == "" && !a.Agent:
		p.document, p.approval.Sources, err = guards.WaitingFor(snap, prefix, a)
	}
	return p, in.withCurrentLine(snap, a, err)
}

// withCurrentLine adds to a refusal the `chant approve` command for the plan that now waits at the approval's op.
func (in HandApproval) withCurrentLine(snap *ledger.Snapshot, a gate.Approval, err error) error {
	refusal, ok := errors.AsType[*repository.Refusal](err)
	if !ok {
		return err
	}
	line, err := guards.CurrentLine(snap, project.LedgerPrefix(in.Project), a.Op, a.Env)
	switch {
	case err != nil:
		return err
	case line.Digest.IsZero():
		return repository.Refusef("%s; chant gates lists the gates that wait, and a pull request's note has its own line", refusal.Message)
	}
	return repository.Refusef("%s. %s", refusal.Message, guards.OfferText(snap, project.LedgerPrefix(in.Project), a.Env, line))
}

// bind ties an approval to its plan, and refuses it if no such plan is known. For a pull request, its head and base are
// enough, because the plan is made again when the merge is recorded.
func (in HandApproval) bind(ctx context.Context, snap *ledger.Snapshot, p manualPlan, lines []gate.Record) (gate.Approval, error) {
	a := p.approval
	number, _, ofPull := project.PullOf(a.Op)
	ofGreen := strings.HasPrefix(a.Op, "green-")
	ofChange := ofPull || ofGreen
	if a.Agent || !ofChange {
		return a, nil
	}
	if !slices.ContainsFunc(in.Declaration.Envs(a.Env), func(e project.Env) bool { return e.Name == a.Env }) {
		return a, repository.Refusef("%s declares no environment %s; correct --env", in.Declaration.File, a.Env)
	}
	offeredHotfix := p.waited && project.IsHotfixGate(a.Gate)
	if len(p.files) > 0 || offeredHotfix {
		return a, nil
	}
	d := gate.Evaluate(lines, gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	waits := d.Standing
	switch {
	case ofPull:
		return in.bindHead(ctx, a, number)
	case waits != nil && digest.Same(waits.PlanDigest, a.Digest),
		d.Satisfied && p.waited: // no new pending record is written for an approved digest
		return a, nil
	}
	other, found, err := in.waitingAt(snap, a.Act, time.Time{})
	switch {
	case err != nil:
		return a, err
	case !found:
		return a, repository.Refusef("no plan waits at %s %s in %s; chant gates lists those that do", a.Op, a.Gate, a.Env)
	}
	return a, in.anotherWaits(snap, "", other)
}

func (in HandApproval) bindHead(ctx context.Context, a gate.Approval, number int) (gate.Approval, error) {
	client := in.Client
	incomplete := a.Base == "" || a.Sources == ""
	if incomplete && client.Forge != nil {
		shown, err := shownInNote(ctx, client, number, a.Env, in.Project)
		if err == nil && len(shown) > 0 {
			a, err = fromNote(a, shown[len(shown)-1])
		}
		if err != nil {
			return a, err
		}
	}
	if a.Head == "" && a.Sources != "" {
		return a, nil
	}
	if a.Head == "" {
		return a, repository.Refusef("not recorded: the commit that this plan of #%d was made from is not known. Use the line that the plan printed, which has --head; or name the plan's report with --from; or add --forge if the pull request's note shows this digest", number)
	}
	_ = client.FetchHead(ctx, number, a.Head) // the next line reports what is missing
	if _, err := client.Clone.Resolve(ctx, a.Head); err != nil {
		return a, repository.Refusef("not recorded: commit %s is not in this clone and could not be fetched; correct --head, or approve the newest plan", a.Head)
	}
	if a.Base != "" {
		return a, nil
	}
	// Assume the oldest possible base. A newer one could make commits count as reviewed that the plan did not have.
	tip, err := in.tipOf(ctx, a.Env)
	if err == nil {
		a.Base, err = client.Clone.MergeBase(ctx, tip, a.Head)
	}
	if err != nil {
		return a, fmt.Errorf("--head %s: %w; correct it, or add --base as the plan printed it", a.Head, err)
	}
	return a, nil
}

// fromNote completes an approval of the plan that the note shows.
func fromNote(a gate.Approval, shown note.ShownPlan) (gate.Approval, error) {
	switch {
	case !digest.Same(shown.Digest, a.Digest) || cmp.Or(a.Head, shown.Head) != shown.Head || cmp.Or(a.Base, shown.Base) != shown.Base:
	case a.Sources == "" || shown.Sources == "" || a.Sources == shown.Sources:
		a.Head = shown.Head
		a.Base = shown.Base
		a.Sources = cmp.Or(a.Sources, shown.Sources)
	case a.Head == "":
		return a, repository.Refusef("not recorded: the note shows this digest with other sources. Read that plan, and if it is right, approve it with the line in the note")
	}
	return a, nil
}

// shownInNote returns the plans that chant's comment on a pull request has shown. The caller may not know chant's
// account, so it trusts the comment only if it is the only such one by a bot or a user with write permission.
func shownInNote(ctx context.Context, s *repository.Client, number int, env, projectName string) ([]note.ShownPlan, error) {
	comments, err := s.Forge.RecentComments(ctx, s.Repo, number)
	if err != nil {
		return nil, err
	}
	return recording.ShownAmong(ctx, s, comments, env, projectName)
}

// tipOf is the tip of the branch that an environment applies.
func (in HandApproval) tipOf(ctx context.Context, env string) (string, error) {
	branches := in.branchesOf(env)
	for _, branch := range branches {
		if tip, err := in.Client.TipOf(ctx, branch); !errors.Is(err, repository.ErrGone) {
			return tip, err
		}
	}
	return "", fmt.Errorf("branch %s: %w", branches[0], repository.ErrGone)
}

// branchesOf lists the names that an environment's branch may have.
func (in HandApproval) branchesOf(env string) []string {
	branches := []string{"main", "master"}
	if g := in.Declaration.Green; g != nil {
		branches = []string{g.Branch}
	}
	for _, e := range in.Declaration.Envs(env) {
		if e.Name == env && e.Branch != "" {
			branches = []string{e.Branch}
		}
	}
	return branches
}

// afterMerge redirects the approval of a merged pull request to the green commit that includes
// it and waits with that digest.
func (in HandApproval) afterMerge(ctx context.Context, snap *ledger.Snapshot) (gate.Approval, error) {
	a := in.Approval
	number, _, ofPull := project.PullOf(a.Op)
	if !ofPull || a.Agent || a.Digest.IsZero() {
		return a, nil
	}
	waiting, err := guards.AllWaitingPlans(snap, project.LedgerPrefix(in.Project), a.Digest)
	if err != nil {
		return a, err
	}
	waiting = slices.DeleteFunc(waiting, func(w guards.WaitingPlan) bool { return !standsFor(a.Gate, w.Gate) || cmp.Or(a.Env, w.Env) != w.Env })
	env := cmp.Or(a.Env, in.onlyEnv())
	if len(waiting) > 0 && !slices.ContainsFunc(waiting, func(w guards.WaitingPlan) bool { return w.Env != waiting[0].Env }) {
		env = cmp.Or(env, waiting[0].Env)
	}
	var after time.Time
	if len(waiting) == 0 { // only the text of the refusal depends on the search, so limit it
		after = in.earliestMerge(ctx)
	}
	since, err := in.commitsSinceMerge(ctx, snap, env, number, after)
	if err != nil || len(since) == 0 {
		return a, err
	}
	if named := slices.DeleteFunc(slices.Clone(waiting), func(w guards.WaitingPlan) bool { return w.Sources != a.Sources }); len(named) > 0 {
		waiting = named
	}
	var ops, sources []string
	for _, c := range since {
		for _, w := range waiting {
			if w.Env == env && w.Op == project.OpGreen(c.SHA, in.Project) {
				ops = lists.Union(ops, []string{w.Op})
				sources = lists.Union(sources, []string{w.Sources})
			}
		}
	}
	switch {
	case len(ops) == 0:
		return in.forWaitingPart(snap, env, number, since)
	case len(ops) > 1 && len(sources) > 1:
		return a, repository.Refusef("pull request #%d is merged, and plans with this digest and different sources have waited at %s; name the one that you reviewed instead of %s", number, strings.Join(ops, " and "), a.Op)
	}
	a.Op = ops[0]
	a.Env = env
	a.Head = ""
	a.Base = ""
	return a, nil
}

// forWaitingPart is afterMerge for a digest that has not waited. It returns an approval of the plan that waits if that is
// a part of the approver's report, and otherwise a refusal. An apply reports all roots, although only some may wait.
func (in HandApproval) forWaitingPart(snap *ledger.Snapshot, env string, number int, since []git.Commit) (gate.Approval, error) {
	a := in.Approval
	line, found, err := in.waitingAfterMerge(snap, env, since)
	if err != nil {
		return a, err
	}
	if !found {
		return a, repository.Refusef("pull request #%d is merged, and no apply waits at %s with this plan. The apply is decided at %s or a later green commit; chant gates lists the waiting gates", number, a.Gate, project.OpGreen(since[len(since)-1].SHA, in.Project))
	}
	if !in.approvesReport() || !in.isPartOf(snap, line, in.Shown.Side(in.Document)) {
		return a, in.anotherWaits(snap, a.Op+" is merged, and ", line)
	}
	a.Op = line.Op
	a.Env = env
	a.Digest = line.Digest
	a.Sources = line.Sources
	a.Head = ""
	a.Base = ""
	return a, nil
}

// earliestMerge returns a time before any merge of the planned head, or the zero time. The margin
// is for wrong clocks, and for a push to a branch that was already merged.
func (in HandApproval) earliestMerge(ctx context.Context) time.Time {
	const margin = 7 * 24 * time.Hour
	head, err := in.Client.Clone.Commit(ctx, cmp.Or(in.Approval.Head, planning.OriginOf(in.Shown).Head))
	if err != nil {
		return time.Time{}
	}
	return head.CommitterTime.Add(-margin)
}

// commitsSinceMerge lists the branch from its tip down to a pull request's merge. It is empty if the pull request is
// not known to be merged. Commits older than after are skipped, to save reads.
func (in HandApproval) commitsSinceMerge(ctx context.Context, snap *ledger.Snapshot, env string, number int, after time.Time) ([]git.Commit, error) {
	tip, err := in.tipOf(ctx, env)
	if errors.Is(err, repository.ErrGone) || env == "" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var change engine.Change
	if in.Client.Forge != nil {
		if change, err = in.Client.Forge.Change(ctx, in.Client.Repo, number); err != nil && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
	}
	oldest := after
	if change.MergeCommit != "" { // after a fast-forward, the merge commit can have any date
		oldest = time.Time{}
	}
	line, err := repository.MainlineOf(in.Client, snap, env, in.Project).Recent(ctx, tip, oldest)
	for i, c := range line {
		if c.CommitterTime.Before(after) && c.SHA != change.MergeCommit {
			continue
		}
		m, err := repository.ReadMerge(snap, project.LedgerPrefix(in.Project), env, c.SHA)
		recordedForPull := m != nil && m.PR != nil && *m.PR == number
		if err != nil || c.SHA == change.MergeCommit || recordedForPull {
			return line[:i+1], err
		}
	}
	return nil, err
}
