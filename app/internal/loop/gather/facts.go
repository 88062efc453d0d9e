package gather

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// branchFacts collects the facts about some merges of a branch.
type branchFacts struct {
	Reader

	client      *repository.Client
	snap        *ledger.Snapshot
	declaration *project.Declaration
	places      []place
	// merges are those that were asked for, and awaited those that they wait for in earlier environments.
	merges, awaited []*merge
}

// merge reads the facts about a merge in one environment and project.
type merge struct {
	Reader

	client *repository.Client
	snap   *ledger.Snapshot
	change engine.Change
	policy guards.Policy
	at     place
	// brief skips the facts that only the merge's own note needs. It is set for a merge that another one waits for.
	brief bool

	facts mergestatus.Merge
	run   hosting.Run
	block *mergestatus.Wait // nil until it is read
	// sources has the content of the note for each source that the merge's state can come from, such as a run or the ledger.
	sources map[mergestatus.Source]pullview.View
}

// add reads a merge, and those that it waits for. change has no number for a commit without a pull request.
func (b *branchFacts) add(ctx context.Context, change engine.Change, at place) error {
	m, err := b.read(ctx, change, at, false)
	if err == nil && m.facts.Target.Reason == mergestatus.ReasonUnknown { // an apply may have started between two reads
		m, err = b.read(ctx, change, at, false)
	}
	if err == nil {
		err = b.readEarlier(ctx, m)
	}
	if err == nil {
		b.merges = append(b.merges, m)
	}
	return err
}

// board derives the state of each merge that was added.
func (b *branchFacts) board() mergestatus.Board {
	var facts mergestatus.Facts
	for _, m := range slices.Concat(b.merges, b.awaited) {
		facts.Merges = append(facts.Merges, m.facts)
	}
	board := mergestatus.Derive(facts)
	board.Merges = board.Merges[:len(b.merges)]
	return board
}

func (b *branchFacts) read(ctx context.Context, change engine.Change, at place, brief bool) (*merge, error) {
	policy := guards.Under(guards.PolicyOf(b.declaration, at.Env), repository.Enforced(b.client, at.Env.Name))
	m := &merge{
		Reader: b.Reader, client: b.client, snap: b.snap, change: change, policy: policy, at: at, brief: brief,
		sources: map[mergestatus.Source]pullview.View{},
	}
	m.facts = mergestatus.Merge{
		Place: hosting.PlaceOf(at), Commit: change.MergeCommit, Pull: change.Number, Stacked: change.Layer != 0, Forge: b.client.Repo.Instance,
		Progress: reconcile.Merge{ApplyOnMerge: at.Env.ApplyOnMerge || b.Job != nil, ByJob: b.ByJob(at)},
	}
	for _, step := range []func(context.Context) error{m.readRecord, m.readProgress, m.readUnconfirmed, m.readLine, m.readSource, m.readMissed, m.readObstacles} {
		if err := step(ctx); err != nil || m.facts.TopLayer() != 0 {
			return m, err
		}
	}
	return m, nil
}

func (m *merge) prefix() string { return project.LedgerPrefix(m.at.Project) }

func (m *merge) readRecord(context.Context) (err error) {
	m.facts.Record, err = repository.ReadMerge(m.snap, m.prefix(), m.at.Env.Name, m.change.MergeCommit)
	return err
}

func (m *merge) readProgress(ctx context.Context) error {
	if m.facts.Progress.ByJob {
		return m.readJob(ctx)
	}
	return m.readStored(ctx)
}

// readStored reads only the facts that can still change the state, because the later ones cost API calls.
func (m *merge) readStored(ctx context.Context) (err error) {
	progress := &m.facts.Progress
	commit := m.change.MergeCommit
	if m.facts.Record == nil {
		progress.RecordDue, err = m.recordDue(ctx)
		return err
	}
	progress.Record = report.Status(m.facts.Record.Status)
	switch progress.State() {
	case reconcile.NothingToApply:
		return nil
	case reconcile.RecordedOnly: // a promote may have applied it
		return m.readApplied(ctx)
	}
	// A run that is in progress or applied describes the merge best.
	if err := m.findRun(ctx); err != nil || progress.Run && !m.run.CanRetry() {
		return err
	}
	if err := m.readApplied(ctx); err != nil {
		return err
	}
	if progress.Applied {
		return m.awaitEmptyRun(ctx)
	}
	if progress.State() != reconcile.Waiting && !hosting.HasStopped(m.run) {
		return nil
	}
	if green, err := m.client.GreenSince(ctx, m.change.BaseBranch, commit); err != nil || !green {
		return err
	}
	return m.readDue(ctx)
}

func (m *merge) findRun(ctx context.Context) error {
	run, found, err := m.Store.RunCarrying(ctx, m.client.Repo, m.at.Env.Name, m.at.Project, m.change.MergeCommit)
	m.run = run
	m.facts.Progress.Run = found && !runview.AppliedEarlier(run.Apply, m.change.MergeCommit)
	return err
}

// awaitEmptyRun notices an apply without changes that is on the ledger, but whose run is not stored yet. The note then waits
// for the run, because a final note is never updated.
func (m *merge) awaitEmptyRun(ctx context.Context) error {
	applied := m.facts.Applied
	isStored := func() bool {
		return m.run.Apply != nil && m.run.Apply.Report.Head == applied.Commit && hosting.HasSucceeded(m.run)
	}
	if applied.Via != record.ViaNothing || isStored() {
		return nil
	}
	running, err := m.Queue.IsApplying(ctx, m.client.Repo, m.at.Env.Name, m.at.Project)
	if err == nil {
		err = m.findRun(ctx) // the job may have ended since
	}
	m.facts.Ending = running && !isStored()
	return err
}

// readDue reads the apply that is due, because a run is stored only once it has planned.
func (m *merge) readDue(ctx context.Context) error {
	commit, due, err := m.ApplyDue(ctx, m.client, m.at)
	if err != nil || !due {
		return err
	}
	running, err := m.Store.Running(ctx, m.client.Repo, m.at.Env.Name, m.at.Project)
	m.facts.Progress.Starting = true
	m.facts.Due = hosting.DueBehind(commit, m.at, running)
	return err
}

// recordDue reports whether a merge without a record is newer than the recorded commits. It checks by ancestry, because
// a later fast-forward can hide an unrecorded merge from the mainline.
func (m *merge) recordDue(ctx context.Context) (bool, error) {
	due, err := Unrecorded(ctx, m.client, m.change.BaseBranch, m.at.Env)
	_, unfetched := m.client.Clone.Resolve(ctx, m.change.MergeCommit+"^{commit}")
	if err != nil || unfetched != nil || len(due) == 0 {
		return unfetched != nil, err
	}
	older, err := m.client.Clone.IsAncestor(ctx, m.change.MergeCommit, due[0].Parent)
	return !older, err
}

func (m *merge) readApplied(ctx context.Context) (err error) {
	m.facts.Applied, err = m.client.AppliedWith(ctx, m.snap, m.change.BaseBranch, m.at.Project, m.at.Env.Name, m.change.MergeCommit)
	m.facts.Progress.Applied = m.facts.Applied != nil
	return err
}

func (m *merge) readJob(ctx context.Context) error {
	progress := &m.facts.Progress
	if !progress.ApplyOnMerge {
		return nil
	}
	env, envErr := repository.ReadEnv(m.snap, m.prefix(), m.at.Env.Name)
	line, err := hosting.MainlineAt(m.client, m.snap, m.at).Of(ctx, m.change.BaseBranch)
	if err := errors.Join(envErr, err); err != nil {
		return err
	}
	reaches := func(commit string) bool {
		return commit == m.change.MergeCommit || commit != "" && repository.Older(line, m.change.MergeCommit, commit)
	}
	progress.Passed = env.Applied != nil && reaches(env.Applied.Commit)
	if err := m.readApplied(ctx); err != nil || progress.Passed || progress.Applied { // an apply by root may have finished this merge early
		return err
	}
	job, err := m.lastJob(ctx)
	progress.Run = reaches(job.Cause.Commit)
	m.facts.Job = mergestatus.Job{Commit: job.Cause.Commit, State: job.State, Description: job.Description, URL: job.URL}
	if job.Ended && env.StoppedAt(job.Cause.Commit) {
		m.facts.Job.Stops = env.Holds.Stopped
	}
	return err
}

// lastJob returns the apply job that the server has started. A host without a database reads the green commit's status.
func (m *merge) lastJob(ctx context.Context) (Dispatched, error) {
	job, err := DispatchFact(m.at).Load(ctx, m.Facts, m.client.Repo)
	if err != nil || m.Job == nil {
		return job, err
	}
	t, err := m.GreenTarget(ctx, m.client, m.at)
	if t.Commit == "" {
		return job, err
	}
	posted, err := PostedStatus(ctx, m.client, t.Commit, m.at, project.StageApply)
	job.Cause.Commit = t.Commit
	job.Description = cmp.Or(posted, project.Short(t.Commit)+" is green, and its apply has not reported yet")
	return job, err
}

// readSource reads what best describes the merge now: its run, its result on the ledger, or why it waits.
func (m *merge) readSource(ctx context.Context) (err error) {
	if m.facts.IsDisplaced() {
		return nil
	}
	switch progress := m.facts.Progress; progress.State() {
	case reconcile.Applied:
		if progress.Run && !progress.ByJob && m.run.Apply.Report.Head == m.facts.Applied.Commit {
			err = m.readRun(ctx, m.policy, m.run)
		}
		if err == nil && (m.facts.Run == nil || !m.facts.Run.Finished) {
			err = m.readResult(ctx, m.facts.Applied.Commit)
		}
	case reconcile.Starting:
		if progress.Run {
			err = m.readRun(ctx, m.policy, m.run)
		}
	case reconcile.InRun:
		if !progress.ByJob {
			return m.readStoredRun(ctx)
		}
		if len(m.facts.Job.Stops) > 0 && m.facts.Record != nil && len(m.facts.Record.Changed) > 0 {
			err = m.readResult(ctx, m.facts.Job.Commit)
		}
	case reconcile.Waiting:
		m.facts.Target, err = m.awaiting(ctx)
	}
	return err
}

func (m *merge) readRun(ctx context.Context, policy guards.Policy, run hosting.Run) error {
	account, v, err := m.mergeInRun(ctx, m.client, m.at, policy, run, m.facts.Record)
	m.facts.Run = &account
	m.sources[mergestatus.FromRun] = v
	return err
}

// readStoredRun is readRun with what has happened since the run stopped.
func (m *merge) readStoredRun(ctx context.Context) error {
	if !hosting.HasStopped(m.run) {
		return m.readOpenRun(ctx)
	}
	run := m.run
	policy, err := guards.InForce(ctx, m.client, m.snap, m.policy, m.at.Project)
	if err == nil && m.facts.Record != nil && !m.brief {
		run, err = m.withoutLapsed(ctx)
	}
	if err == nil {
		err = m.readRun(ctx, policy, run)
	}
	if err != nil || m.facts.Done() {
		return err
	}
	m.facts.Retrying, err = m.retrying(ctx, m.client.Repo, m.run)
	if err != nil || m.brief {
		return err
	}
	if err := m.readHotfixes(ctx); err != nil {
		return err
	}
	return m.readVerdict(ctx)
}

// readOpenRun reads a run that has not stopped. If it continues without this merge's roots, it also reads whether another
// apply is due. Otherwise the note would ask for an approval or an unfreeze that was already given.
func (m *merge) readOpenRun(ctx context.Context) error {
	if err := m.readRun(ctx, m.policy, m.run); err != nil || m.run.Status != hosting.RunRunning || !m.facts.Run.Stopped() {
		return err
	}
	return m.readDue(ctx)
}

// readVerdict adds the approvals and waivers given since the run stopped. Those that do not open its gate start no run, so
// the run does not have them.
func (m *merge) readVerdict(ctx context.Context) error {
	v := m.sources[mergestatus.FromRun]
	closed := applying.ClosedGates(v.Ended)
	if len(closed) == 0 {
		return nil
	}
	now, err := applying.VerdictNow(ctx, m.Stage, m.client, m.snap, v.Ended, closed[0])
	elsewhere := slices.DeleteFunc(slices.Clone(v.Note.Ask.Missing), func(n gate.Need) bool { return closed[0].Plan.Members[n.Member] != nil })
	v.Note.Ask.Missing = slices.Concat(now.Missing, elsewhere)
	if now.Code == gate.CodeTooFew || !now.Open && len(now.Partial) == 0 {
		v.Note.Report = withCount(v.Note.Report, gate.Names(now.Partial))
	}
	if len(now.Rejected) > 0 {
		v.Note.Report.Approval.Rejected = now.Rejected
	}
	m.sources[mergestatus.FromRun] = v
	m.facts.Run.Shown = v.Note
	return err
}

// withCount sets who has approved so far. If that differs from what the run counted, it drops the run's reasons, which name
// other approvers.
func withCount(r report.Report, people []string) report.Report {
	if slices.Equal(r.Approval.Partial, people) {
		return r
	}
	r.Approval.Partial = people
	r.Rounds = slices.Clone(r.Rounds)
	for i := range r.Rounds {
		if r.Rounds[i].Code == gate.CodeTooFew {
			r.Rounds[i].Reason = ""
		}
	}
	return r
}

// readResult reads what the ledger says of the merge's changes, up to the apply of a commit.
func (m *merge) readResult(ctx context.Context, commit string) error {
	merged := m.facts.Record
	if merged == nil || merged.Status == string(report.Nothing) {
		return nil
	}
	account, v, err := m.mergeOnLedger(ctx, m.client, m.at, commit, *merged)
	m.facts.Result = &account
	m.sources[mergestatus.FromLedger] = v
	return err
}

func (m *merge) readMissed(ctx context.Context) (err error) {
	if m.facts.Done() {
		m.facts.Missed, err = missedRoots(ctx, m.client, m.at, m.facts.Record)
	}
	return err
}

// missedRoots returns the roots that a merge changed, but that the root rules no longer declare. m may be nil.
func missedRoots(ctx context.Context, client *repository.Client, at place, m *record.Merge) ([]string, error) {
	if m == nil {
		return nil, nil
	}
	snap, err := client.Ledger.Fetched(ctx) // the client's snapshot may be from before the run
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadStates(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	return env.States.Missed[m.Commit], err
}

func (m *merge) readObstacles(ctx context.Context) error {
	if m.facts.Done() || m.facts.IsDisplaced() {
		return nil
	}
	blocked, blockedErr := m.blocked(ctx)
	held, heldErr := m.heldUnread(ctx)
	idle, idleErr := m.idlePools(ctx)
	troubles, err := m.troubles(ctx)
	m.facts.Obstacles = mergestatus.Obstacles{Blocked: blocked, Unread: held, Idle: idle, Troubles: troubles}
	return errors.Join(blockedErr, heldErr, idleErr, err)
}

// Fingerprint returns a value that changes with the facts about a branch's merges. Read it before those facts. It leaves out
// a branch or a ledger that cannot be read, because the merges report that themselves.
func (r Reader) Fingerprint(ctx context.Context, client *repository.Client, branch string) (string, error) {
	news, err := hosting.NewsFact(branch).Load(ctx, r.Facts, client.Repo)
	tip, _ := client.TipOf(ctx, branch)
	ledgerTip := ""
	if snap, unusable := client.Snapshot(ctx); unusable == nil {
		rules, rulesErr := CentralKey(ctx, client, snap)
		ledgerTip = snap.Tip() + rules
		err = errors.Join(err, rulesErr)
	}
	return hosting.PostHash(string(news), tip, ledgerTip), err
}
