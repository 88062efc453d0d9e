package settle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/steplog"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// settleMerged shows on a merged pull request what became of it: recorded,
// waiting for green, and the apply that carries it.
func (s *Settler) settleMerged(ctx context.Context, site *usecase.Site, change engine.Change) (open bool, err error) {
	tip, err := site.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return !errors.Is(err, usecase.ErrGone), unlessGone(err)
	}
	views, err := s.mergedViews(ctx, site, change, tip)
	if err := errors.Join(s.show(ctx, site, change, views, err), s.relink(ctx, site, change, tip, views)); err != nil {
		return true, err
	}
	if !slices.ContainsFunc(views, func(v view) bool { return !v.done }) {
		return false, nil
	}
	return true, s.Next.Raise(ctx, site.Repo, BranchOf(change.BaseBranch))
}

// mergedViews derives the state of a merged pull request. With an error it returns the
// views that could be derived.
func (s *Settler) mergedViews(ctx context.Context, site *usecase.Site, change engine.Change, tip string) ([]view, error) {
	b, err := site.BoundAt(ctx, tip)
	if problem := usecase.ForPeople(err); problem != nil {
		return s.unreadableViews(ctx, site.Repo, change.Number, problem)
	}
	if err != nil {
		return nil, err
	}
	places := b.Places(change.BaseBranch, s.DefaultEnv)
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return ledgerViews(places, err), err
	}
	if change.MergeCommit, err = recording.MergeCommit(ctx, site, change); err != nil {
		return nil, err
	}
	var views []view
	var failed []error
	for _, at := range places {
		m := merged{Settler: s, site: site, change: change, policy: usecase.PolicyOf(b.Declaration, at.Env), at: at, bound: b, tip: tip, snap: snap}
		v, err := m.view(ctx)
		v.unlinked = !at.Env.InCI() && recording.RecordedAsDirect(snap, at, change.MergeCommit)
		if failed = append(failed, err); err == nil {
			views = append(views, v)
		}
	}
	return views, errors.Join(failed...)
}

// unreadableViews reports an invalid declaration in the places that the pull request had.
func (s *Settler) unreadableViews(ctx context.Context, repo engine.Repo, number int, problem error) ([]view, error) {
	if errors.Is(problem, project.ErrNoDeclaration) {
		return nil, nil
	}
	states, err := PullStates(ctx, s.Poster.Posts, repo, number)
	var places []usecase.StatusPlace
	for _, state := range states {
		if !state.Former {
			places = append(places, state.place())
		}
	}
	if len(places) == 0 {
		places = usecase.Undeclared().Places("", s.DefaultEnv)
	}
	return progressViews(places, project.StageApply, note.Failure, unreadableWords(problem)), err
}

func unreadableWords(problem error) string {
	return note.Description("nothing is applied: " + problem.Error())
}

const nothingToApply = "nothing to apply"

// unreadable says on a commit that the branch's declaration does not read, so
// that nothing can be done on the branch. A branch without one is none of ours.
// What it says goes when the branch is mended, since the merges recorded then
// are settled.
func (s *Settler) unreadable(ctx context.Context, site *usecase.Site, sha string, problem error) (open bool, err error) {
	if errors.Is(problem, project.ErrNoDeclaration) {
		return false, nil
	}
	return true, s.sayEverywhere(ctx, site, sha, project.StageApply, usecase.Undeclared().Places("", s.DefaultEnv), forges.StatusFailure,
		unreadableWords(problem))
}

// merged is one env and project of a merged pull request.
type merged struct {
	*Settler
	site   *usecase.Site
	change engine.Change
	policy usecase.Policy
	at     usecase.StatusPlace
	bound  usecase.Bound
	tip    string
	snap   *ledger.Snapshot
}

// view is the merge's state with its plan, and with what blocks it. A failed check or a
// rejected push replaces any pending state.
func (m merged) view(ctx context.Context) (view, error) {
	derive := m.derive
	if m.at.Env.InCI() {
		derive = m.deriveInCI
	}
	v, err := derive(ctx)
	if err == nil && v.runID == 0 {
		v, err = m.addPlan(ctx, v)
	}
	if err != nil || v.done {
		return v, err
	}
	b, err := m.whyBlocked(ctx, m.site, m.change)
	if b.State == note.Failure && v.statuses[0].state == note.Pending {
		v.statuses[0], v.note.Progress = status{project.StageApply, b.State, b.Description}, b.Description
	}
	if m.policy.Env.ApplyOnMerge || b.State == note.Failure {
		v.note.Blocked = b.Details
	}
	return v, err
}

// derive finds the state of the merge in this place.
func (m merged) derive(ctx context.Context) (view, error) {
	data, recorded, err := m.snap.Read(record.MergePath(project.LedgerPrefix(m.at.Member), m.policy.Env.Name, m.change.MergeCommit))
	if err != nil {
		return view{}, err
	}
	if !recorded {
		return m.unrecorded(ctx)
	}
	rec, err := record.ParseMerge(data)
	if err != nil {
		return view{}, err
	}
	if rec.Status == string(report.Nothing) {
		return m.progress(true, note.Success, nothingToApply), nil
	}
	if !m.policy.Env.ApplyOnMerge && rec.Status != string(report.PlanFailed) {
		return m.progress(true, note.Success, "recorded; this environment does not apply on merge"), nil
	}
	run, found, err := m.Facts.RunCarrying(ctx, m.site.Repo, m.policy.Env.Name, m.at.Member, m.change.MergeCommit)
	if err != nil {
		return view{}, err
	}
	// A run that is not over says by itself how it ended.
	if !found || run.Status == RunEnded && !run.applied() {
		applied, err := m.site.AppliedWith(ctx, m.snap, m.change.BaseBranch, m.at.Member, m.policy.Env.Name, m.change.MergeCommit)
		if err != nil {
			return view{}, err
		}
		if applied != nil {
			return m.progress(true, note.Success, "applied with "+project.Short(applied.Commit)), nil
		}
	}
	switch {
	case found:
		return m.unlessStarting(ctx, run)
	case rec.Status == string(report.PlanFailed):
		return m.progress(!m.policy.Env.ApplyOnMerge, note.Failure, planFailedWords(rec)), nil
	}
	return m.beforeRun(ctx)
}

// beforeRun is the state of a recorded merge that no stored run includes.
func (m merged) beforeRun(ctx context.Context) (view, error) {
	if starting, err := m.starting(ctx); err != nil || starting != "" {
		return m.startingView(starting), err
	}
	state, description, err := m.awaiting(ctx)
	if err != nil {
		return view{}, err
	}
	return m.progress(false, state, description), nil
}

// unrecorded says whether the record of the merge is still to come. It is not
// where recording began above it, or where the branch was pushed over it.
func (m merged) unrecorded(ctx context.Context) (view, error) {
	due, err := usecase.RecordInput{Site: m.site, Branch: m.change.BaseBranch, Tip: m.tip}.Unrecorded(ctx, m.bound, m.policy.Env)
	if err != nil {
		return view{}, err
	}
	toCome := slices.ContainsFunc(due, func(c git.Commit) bool { return c.SHA == m.change.MergeCommit })
	if _, err := m.site.Clone.Resolve(ctx, m.change.MergeCommit+"^{commit}"); err != nil || toCome {
		return m.progress(false, note.Pending, "merged; its plan is being recorded"), nil //nolint:nilerr // the merge is not fetched yet
	}
	return m.progress(true, note.Success, "not recorded: the merge is outside the recorded history"), nil
}

// planFailedWords says of a merge that was recorded without a plan why.
func planFailedWords(m record.Merge) string {
	if m.Message == "" {
		return "the merge failed to plan, so no approval covers it"
	}
	return note.Description("the merge failed to plan: " + m.Message)
}

func (m merged) progress(done bool, state, description string) view {
	v := progressView(m.at, project.StageApply, state, description)
	v.done = done
	return v
}

// addPlan keeps the pull request's plan in the note until a run replaces it.
func (m merged) addPlan(ctx context.Context, v view) (view, error) {
	plans, err := m.Facts.Planned(ctx, m.site.Repo, m.change.Number, m.change.Head, m.change.BaseBranch)
	plan, found := planAt(plans, m.at)
	if err != nil || !found || m.at.Env.InCI() {
		return v, err
	}
	in, err := m.planNote(ctx, m.site, m.change, m.policy, m.snap, plan)
	in.Again = ""
	return v.withPlan(plan, in), err
}

// starting returns the commit of an apply of the merge that is queued or planning, "" when there is
// none. A run is stored only once it has planned.
func (m merged) starting(ctx context.Context) (string, error) {
	if green, err := m.site.GreenSince(ctx, m.change.BaseBranch, m.change.MergeCommit); err != nil || !green {
		return "", err
	}
	commit, due, err := m.applyDue(ctx, m.site, m.change.BaseBranch, m.policy.Env.Name, m.at.Member)
	if err != nil || !due {
		return "", err
	}
	return commit, nil
}

func (m merged) startingView(commit string) view {
	v := m.progress(false, note.Pending, startingWords(commit))
	v.note.LogURL = m.logURL(steplog.OfApply(m.site.Repo, m.policy.Env.Name, m.at.Member, commit))
	return v
}

func startingWords(commit string) string {
	return project.Short(commit) + " is green; its apply is starting"
}

// unlessStarting is the state of a run, or of the next one when that is already due.
func (m merged) unlessStarting(ctx context.Context, run KeptRun) (view, error) {
	if run.stopped() {
		if starting, err := m.starting(ctx); err != nil || starting != "" {
			return m.startingView(starting), err
		}
	}
	return m.runView(m.site, m.at, m.policy, run), nil
}

func (s *Settler) runView(site *usecase.Site, at usecase.StatusPlace, p usecase.Policy, run KeptRun) view {
	state, description := applyStatus(run)
	v := view{at: at, note: s.applyNote(p, run), runID: run.ID, done: run.applied(), statuses: []status{{project.StageApply, state, description}}}
	v.note.Forge = site.Repo.Instance
	v.note.LogURL = s.logURL(steplog.OfApply(site.Repo, at.Env.Name, at.Member, run.Apply.Report.Head))
	if run.Status == RunRunning {
		v.note.Progress = description
	}
	return v
}

// stopped reports that the run of a green commit ended with work left.
func (k KeptRun) stopped() bool {
	return k.Status == RunEnded && !k.applied() && k.Apply.Report.Refusal != report.NotGreen
}

// Verdict is the run's state in one line, as in its commit status. It omits the hint to
// retry, which a later run makes wrong.
func (k KeptRun) Verdict() string {
	_, description := applyStatus(k)
	return strings.TrimSuffix(description, "; "+retryHint)
}

// applied tells that the run is over and nothing of it is left to do.
func (k KeptRun) applied() bool {
	s := k.Apply.Report.Status
	return k.Status == RunEnded && (s == report.Applied || s == report.Nothing)
}

// onCommand tells that the run failed and is not tried again by itself: what
// failed may have half happened, and a person has looked before it goes on.
func (k KeptRun) onCommand() bool {
	s := k.Apply.Report.Status
	return k.Status == RunEnded && !k.Apply.Fresh && (s == report.Failed || s == report.PlanFailed)
}

// Message is that of the run's report, with how it goes on where it failed.
func (k KeptRun) Message() string {
	if !k.onCommand() {
		return k.Apply.Report.Message
	}
	return strings.TrimSpace(k.Apply.Report.Message + "\n\nIt is not retried automatically: " + retryHint + ".")
}

// shutHint ends the status of what waits at a gate that no approval opens.
const shutHint = "cannot be approved, see the note"

// retryHint is how a failed apply goes on.
const retryHint = "comment `chant apply` to try again"

func (s *Settler) applyNote(p usecase.Policy, run KeptRun) note.Input {
	r := run.Apply.Total()
	r.Message = run.Message()
	return note.Input{
		Report: r, Marker: project.NoteMarker(r.Env, r.Member), RunURL: s.runURL(run.ID),
		BaseBranch: run.Apply.Branch, ApplyOnMerge: true, NotIsolated: s.NotIsolated,
		Ask: run.Apply.Ask(p), Asked: run.Apply.Asked(), Then: "Once approved, it applies automatically.",
	}
}

// applyStatus is the status of an apply, which while it runs is pending.
func applyStatus(run KeptRun) (state, description string) {
	state, description = runStatus(run)
	switch {
	case run.Apply.Correction == nil:
	case run.Apply.Report.Refusal == report.NotApproved:
		description = "drift found: its correction waits for approval of plan " + run.Apply.Report.Digest.Short()
	default:
		description = note.Description("drift correction: " + description)
	}
	return state, description
}

func runStatus(run KeptRun) (state, description string) {
	if run.Status == RunRunning && run.Apply.Report.Status == report.Planned {
		return note.Pending, fmt.Sprintf("applying %s", project.Short(run.Apply.Report.Head))
	}
	if len(run.Apply.Open) > 0 {
		return note.Failure, "not applied: an earlier group apply was interrupted, or a state was not pushed; see the note"
	}
	state, description = note.Status(run.Apply.Total())
	switch {
	case run.onCommand():
		description = note.WithHint(cmp.Or(run.cancellation(), description), retryHint)
	case state == note.Pending && len(run.Apply.Policy.Refuse) > 0:
		description = note.WithHint(description, shutHint)
	}
	return state, description
}

// SettleBranch brings a branch forward by the single next step that is due:
// record its merges, tag its green commits, apply the newest one.
func (s *Settler) SettleBranch(ctx context.Context, site *usecase.Site, branch string) (open bool, err error) {
	tip, err := site.TipOf(ctx, branch)
	if err != nil {
		return !errors.Is(err, usecase.ErrGone), unlessGone(err)
	}
	b, err := site.BoundAt(ctx, tip)
	if problem := usecase.ForPeople(err); problem != nil {
		if branch != site.DefaultBranch {
			return false, nil // whether it is one of ours, nobody can tell
		}
		return s.unreadable(ctx, site, tip, problem)
	}
	if err != nil {
		return true, err
	}
	places := b.Places(branch, s.DefaultEnv)
	if len(places) == 0 {
		return false, nil
	}
	snap, err := site.Snapshot(ctx)
	if err != nil {
		if ledgerTrouble(err) != "" {
			err = errors.Join(err, s.noteTrouble(ctx, site, branch, tip))
		}
		return true, s.ledgerUnusable(ctx, site, tip, onServer(places), err)
	}
	if err := s.raiseDecidedPulls(ctx, site, snap); err != nil {
		return true, err
	}
	held, err := s.settleRecords(ctx, site, branch, tip, b, places)
	if err != nil {
		return true, err
	}
	if err := s.showFailedRecords(ctx, site, tip, onServer(places)); err != nil {
		return true, err
	}
	if g := b.Green; g != nil && g.Branch == branch {
		if b.Bot == nil || b.Bot.Tick {
			if err := s.tick(ctx, site, snap, b, branch, held); err != nil {
				return true, err
			}
		}
		return true, errors.Join(s.settleApplies(ctx, site, branch, onServer(places), held), s.settleJobs(ctx, site, tip, places))
	}
	return true, nil
}

// tick queues the tagging of green commits, but not before an environment's first recording. That
// starts after the previous green commit, so a new tag would hide merges from it.
func (s *Settler) tick(ctx context.Context, site *usecase.Site, snap *ledger.Snapshot, b usecase.Bound, branch string, held map[string][]git.Commit) error {
	for env := range held {
		if begun, err := recording.Begun(snap, b, project.Env{Name: env}); err != nil || !begun {
			return err
		}
	}
	return s.Next.QueueTick(ctx, site.Repo, branch)
}

// settleRecords queues the record of what is not recorded yet. It gives the
// commits that are held until then, by env: an apply of one would find no
// approval. What was recorded before goes on meanwhile.
func (s *Settler) settleRecords(ctx context.Context, site *usecase.Site, branch, tip string, b usecase.Bound, places []usecase.StatusPlace) (held map[string][]git.Commit, err error) {
	in := usecase.RecordInput{Site: site, Branch: branch, Tip: tip, Plans: s.Facts}
	held = map[string][]git.Commit{}
	for _, env := range slices.DeleteFunc(b.EnvsOf(branch, s.DefaultEnv), project.Env.InCI) {
		due, err := in.Unrecorded(ctx, b, env)
		if err != nil {
			return nil, err
		}
		if len(due) > 0 {
			held[env.Name] = due
		}
	}
	if len(held) > 0 {
		return held, s.Next.QueueRecord(ctx, site.Repo, branch, tip)
	}
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	retried := ""
	if slices.ContainsFunc(places, func(at usecase.StatusPlace) bool { return recording.IsProvisional(snap, at, tip) }) {
		retried = tip
	}
	return held, errors.Join(s.troubleOver(ctx, site, branch, places, retried), s.raiseOpenPulls(ctx, site, branch, tip, places))
}

// Unplanned shows on a merge why it failed to plan, and until when it is tried again.
func (s *Settler) Unplanned(ctx context.Context, site *usecase.Site, branch string, u *usecase.Unplanned, until time.Time) error {
	b, _, err := site.BoundNow(ctx, branch)
	if err != nil {
		return unlessGone(err)
	}
	places := b.Places(branch, s.DefaultEnv)
	if err := s.troubleOver(ctx, site, branch, places, u.Commit); err != nil {
		return err
	}
	if err := s.noteTrouble(ctx, site, branch, u.Commit); err != nil {
		return err
	}
	return s.sayEverywhere(ctx, site, u.Commit, project.StageApply, onServer(places), forges.StatusFailure,
		note.WithHint("plan failed: "+u.Message, "retrying until "+until.UTC().Format("15:04")+" UTC"))
}

// shownRecords is how many commits of a branch are looked at for a record
// without a plan; an older one was mended or lies beneath an apply that says so.
const shownRecords = 10

// showFailedRecords says on a branch's newest commits which of them did not
// plan, unless an apply said more since.
func (s *Settler) showFailedRecords(ctx context.Context, site *usecase.Site, tip string, places []usecase.StatusPlace) error {
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return err
	}
	line, err := site.Clone.FirstParents(ctx, tip, git.Walk{Max: shownRecords})
	if err != nil {
		return err
	}
	for _, at := range places {
		for _, c := range line {
			if c.SHA == tip && recording.IsProvisional(snap, at, tip) {
				continue // Unplanned shows it, unless the next try succeeds
			}
			if err := s.showFailedRecord(ctx, site, snap, at, c.SHA); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Settler) showFailedRecord(ctx context.Context, site *usecase.Site, snap *ledger.Snapshot, at usecase.StatusPlace, sha string) error {
	data, found, err := snap.Read(record.MergePath(project.LedgerPrefix(at.Member), at.Env.Name, sha))
	if err != nil || !found {
		return err
	}
	rec, err := record.ParseMerge(data)
	if err != nil || rec.Status != string(report.PlanFailed) {
		return err
	}
	if _, said, err := s.Facts.RunCarrying(ctx, site.Repo, at.Env.Name, at.Member, sha); err != nil || said {
		return err
	}
	return s.say(ctx, site, sha, project.StageApply, at, note.Failure, planFailedWords(rec), "")
}

// troubleTarget remembers on which commit of a branch it was said that the branch
// stands still, so that it is taken back there: no other word may follow on it.
func troubleTarget(branch string) string { return "trouble:" + branch }

func (s *Settler) noteTrouble(ctx context.Context, site *usecase.Site, branch, sha string) error {
	return s.Poster.Posts.SavePost(ctx, site.Repo, troubleTarget(branch), Post{Hash: sha})
}

// troubleOver takes back what was said where the branch stood still, unless that
// is where it stands now. An apply of the commit says more, right after.
func (s *Settler) troubleOver(ctx context.Context, site *usecase.Site, branch string, places []usecase.StatusPlace, now string) error {
	last, found, err := s.Poster.Posts.Post(ctx, site.Repo, troubleTarget(branch))
	if err != nil || !found || last.Hash == "" || last.Hash == now {
		return err
	}
	if err := s.sayEverywhere(ctx, site, last.Hash, project.StageApply, onServer(places), forges.StatusSuccess, "recording has resumed"); err != nil {
		return err
	}
	return s.noteTrouble(ctx, site, branch, "")
}
