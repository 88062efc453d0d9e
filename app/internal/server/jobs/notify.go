package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// queueNotify has its own workers, so that a destination that hangs delays no other kind of job.
const queueNotify = "notify"

// notifyArgs delivers one event to one destination.
type notifyArgs struct {
	To    notify.Channel `json:"to"`
	Event notify.Event   `json:"event"`
}

// Kind implements river.JobArgs.
func (notifyArgs) Kind() string { return "notify" }

// InsertOpts implements river.JobArgsWithInsertOpts. The tries last about a day.
func (notifyArgs) InsertOpts() river.InsertOpts {
	return river.InsertOpts{Queue: queueNotify, MaxAttempts: 36}
}

type notifyWorker struct {
	river.WorkerDefaults[notifyArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*notifyWorker) Timeout(*river.Job[notifyArgs]) time.Duration { return 10 * time.Second }

// NextRetry implements river.Worker.
func (*notifyWorker) NextRetry(job *river.Job[notifyArgs]) time.Time {
	return time.Now().Add(min(time.Second<<(job.Attempt-1), time.Hour))
}

// Work sends to the address that is configured now, so that correcting it delivers the queued events.
func (w *notifyWorker) Work(ctx context.Context, job *river.Job[notifyArgs]) error {
	a := job.Args
	if !slices.Contains(w.Notifier.Channels(a.Event.Type), a.To) {
		w.Log.WarnContext(ctx, "a notification is dropped, because it is no longer configured", "to", a.To, "event", a.Event.Type)
		return nil
	}
	return w.Notifier.Send(ctx, a.To, a.Event, w.Stage.Now())
}

// announcer decides which notifications are due, and queues a job for each destination.
type announcer struct {
	db     *store.DB
	client *river.Client[*sql.Tx]
	facts  *storage.Facts
	repos  store.Repos
	sender notify.Sender
	loop   *reconciling.Reconciler
	now    func() time.Time
	newID  func() string
}

// notifyTx queues an event in the transaction that stores what it is about.
func (n *announcer) notifyTx(ctx context.Context, tx *sql.Tx, repo engine.Repo, e notify.Event) error {
	e.ID = cmp.Or(e.ID, n.newID())
	e.Time = n.now().UTC().Truncate(time.Second)
	e.Repository = repo.Instance.Host + "/" + repo.FullName()
	for _, to := range n.sender.Channels(e.Type) {
		if _, err := n.client.InsertTx(ctx, tx, notifyArgs{To: to, Event: e}, nil); err != nil {
			return err
		}
	}
	return nil
}

// notifyDrift returns a write that queues an event if a check has found a root that the stored one lacks.
func (n *announcer) notifyDrift(ctx context.Context, repo engine.Repo, d storage.Drift, changes []notify.Change) (func(*sql.Tx) error, error) {
	checks, err := n.facts.Drift(ctx, repo.Key())
	fresh := d.Roots
	for _, last := range checks {
		if last.Env == d.Env && last.Project == d.Project {
			fresh = lists.Without(fresh, last.Roots)
		}
	}
	return func(tx *sql.Tx) error {
		if len(fresh) == 0 {
			return nil
		}
		return n.notifyTx(ctx, tx, repo, notify.Event{
			Type: notify.Drift, Env: d.Env, Project: d.Project, Commit: d.Commit, Roots: d.Roots, Changes: changes, URL: n.loop.Pages + "/",
		})
	}, err
}

// notifyApply returns a write that queues the events of an apply. A root that is stuck for the same reason
// as before has none, unless a person asked to retry it.
func (n *announcer) notifyApply(ctx context.Context, client *repository.Client, a *applying.Apply, asked bool) (func(tx *sql.Tx, runID int64) error, error) {
	if a.Report.Status == report.Planned || n.sender.SlackURL+n.sender.WebhookURL == "" {
		return func(*sql.Tx, int64) error { return nil }, nil
	}
	if announced, err := n.loop.WasAnnounced(ctx, client, a); err != nil || announced {
		return func(*sql.Tx, int64) error { return nil }, err
	}
	told, err := notifiedFact(a).Load(ctx, n.facts, client.Repo)
	if err != nil {
		return nil, err
	}
	reasons := hosting.CallsOf(a)
	maps.DeleteFunc(reasons, func(root string, _ mergestatus.Call) bool { return applying.LeftToOthers(a, root) })
	failed, waiting := reasons.Since(told).Split()
	if asked {
		again, _ := reasons.Split()
		failed = slices.DeleteFunc(again, func(root string) bool { return a.Stops[root].Cause == record.Failed && told[root] == reasons[root] })
	}
	events := applyEvents(a, failed, waiting, applying.RangeOf(a).Pulls)
	if applying.HandedOver(a) { // a newer apply has announced the other roots
		maps.DeleteFunc(told, func(root string, _ mergestatus.Call) bool { return reasons[root].Cause != "" })
		maps.Copy(reasons, told)
	}
	return n.notifyRun(ctx, client.Repo, a, events, reasons)
}

// notifyFailures queues an event for the roots that have failed in an apply which continues with others.
func (n *announcer) notifyFailures(ctx context.Context, client *repository.Client, a *applying.Apply, runID int64) error {
	if len(n.sender.Channels(notify.Failed)) == 0 {
		return nil
	}
	stops, stopsErr := applying.UnrecordedStops(ctx, client, a)
	told, err := notifiedFact(a).Load(ctx, n.facts, client.Repo)
	reasons := mergestatus.Calls{}
	maps.Copy(reasons, told)
	for root, stop := range stops {
		if stop.Cause == record.Failed {
			reasons[root] = mergestatus.Call{Cause: record.Failed}
		}
	}
	failed, _ := reasons.Since(told).Split()
	if err := errors.Join(stopsErr, err); err != nil || len(failed) == 0 {
		return err
	}
	events := slices.DeleteFunc(applyEvents(a, failed, nil, applying.RangeOf(a).Pulls), func(e notify.Event) bool { return e.Type != notify.Failed })
	events[0].ID = eventID(a.Token, notify.Failed+" "+failed[0]) // a run can send several failure events
	write, err := n.notifyRun(ctx, client.Repo, a, events, reasons)
	if err != nil {
		return err
	}
	return n.db.InTx(ctx, func(tx *sql.Tx) error { return write(tx, runID) })
}

func notifiedFact(a *applying.Apply) hosting.Fact[mergestatus.Calls] {
	return hosting.NewFact[mergestatus.Calls]("notified", a.Report.Env, a.Project)
}

// notifyRun returns a write that queues some notifications of an apply. It stores why each root is stuck, so that this is
// not announced twice.
func (n *announcer) notifyRun(ctx context.Context, repo engine.Repo, a *applying.Apply, events []notify.Event, told mergestatus.Calls) (func(tx *sql.Tx, runID int64) error, error) {
	err := n.addPulls(ctx, repo, events)
	return func(tx *sql.Tx, runID int64) error {
		for _, e := range events {
			e.Env = a.Report.Env
			e.Project = a.Project
			e.Correction = a.Correction != nil
			e.URL = n.loop.RunURL(runID, a.Report.Head)
			if err := n.notifyTx(ctx, tx, repo, e); err != nil {
				return err
			}
		}
		if a.Fresh { // the apply plans again, and the next run stores the reasons
			return nil
		}
		return storage.FactOf(repo.Key(), notifiedFact(a)).SaveTx(ctx, n.db, tx, told, n.now())
	}, err
}

// AnnounceRecorded implements hosting.Announcer.
func (n *announcer) AnnounceRecorded(ctx context.Context, repo engine.Repo, projectName, token string, changes record.Changes) error {
	events := []notify.Event{recordedEvent(token, changes)}
	fact := hosting.NewFact[hosting.Text]("announced", changes.Env, projectName)
	last, err := fact.Load(ctx, n.facts, repo)
	if err != nil || string(last) == token || len(events[0].Roots) == 0 {
		return err
	}
	if err := n.addPulls(ctx, repo, events); err != nil {
		return err
	}
	events[0].Project = projectName
	events[0].URL = n.loop.Pages + "/"
	return n.db.InTx(ctx, func(tx *sql.Tx) error {
		if err := n.notifyTx(ctx, tx, repo, events[0]); err != nil {
			return err
		}
		return storage.FactOf(repo.Key(), fact).SaveTx(ctx, n.db, tx, hosting.Text(token), n.now())
	})
}

// addPulls describes the pull requests of events. It reads what reconciliation stored, not the forge.
func (n *announcer) addPulls(ctx context.Context, repo engine.Repo, events []notify.Event) error {
	var keys []storage.PullKey
	for _, e := range events {
		for _, number := range e.PullRequests {
			keys = append(keys, storage.PullKey{RepoKey: repo.Key(), Number: number})
		}
	}
	if len(keys) == 0 {
		return nil
	}
	stored, repoErr := n.repos.Get(ctx, repo.Key())
	states, err := n.facts.PullStates(ctx, keys)
	for i, e := range events {
		for _, number := range e.PullRequests {
			pull := notify.Pull{Number: number}
			if known := states[storage.PullKey{RepoKey: repo.Key(), Number: number}]; len(known) > 0 {
				pull.Title = note.Plain(known[0].Title)
				pull.Author = known[0].Author
			}
			if stored.HTMLURL != "" {
				pull.URL = stored.HTMLURL + repo.Instance.PullPath(number)
			}
			events[i].Pulls = append(events[i].Pulls, pull)
		}
	}
	return errors.Join(repoErr, err)
}

// AnnounceStall implements hosting.Announcer.
func (n *announcer) AnnounceStall(ctx context.Context, repo engine.Repo, number int, commit, env, projectName string) error {
	events := []notify.Event{{Type: notify.Failed, Env: env, Project: projectName, Commit: commit, PullRequests: []int{number}, URL: n.loop.Pages + "/"}}
	if err := n.addPulls(ctx, repo, events); err != nil {
		return err
	}
	return n.db.InTx(ctx, func(tx *sql.Tx) error { return n.notifyTx(ctx, tx, repo, events[0]) })
}
