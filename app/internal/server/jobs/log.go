package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// logMiddleware adds a job's identity to its log lines, and records its result and duration.
type logMiddleware struct {
	river.MiddlewareDefaults

	jobs *Jobs
}

// Work implements rivertype.WorkerMiddleware.
func (l *logMiddleware) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	start := time.Now()
	ctx = logs.With(ctx, l.jobs.about(ctx, job)...)
	err := do(ctx)
	took := time.Since(start)
	attrs := []any{"args", string(job.EncodedArgs), "attempt", job.Attempt, "took", took.Round(time.Millisecond)}
	outcome := "done"
	var snooze *river.JobSnoozeError
	switch {
	case errors.As(err, &snooze):
		outcome = "waits"
		level := slog.LevelInfo
		if snooze.Duration <= lockWait {
			level = slog.LevelDebug // it waits for a lock, and would log every second
		}
		l.jobs.Log.Log(ctx, level, "job waits", append(attrs, "for", snooze.Duration, "why", err)...)
	case err != nil:
		outcome = "failed"
		if job.Attempt >= job.MaxAttempts { // only the sweep can queue it again
			l.jobs.gaveUp(ctx, argsOf(job))
		}
		l.jobs.Log.ErrorContext(ctx, "job failed", append(attrs, "error", err)...)
	default:
		l.jobs.Log.DebugContext(ctx, "job done", attrs...)
	}
	l.jobs.Metrics.Job(job.Kind, outcome, took)
	return err
}

// gaveUp has the next sweep look for the work of a job that has failed for the last time. A process that is only a worker
// has no sweep, so it has the pull request reconciled instead.
func (j *Jobs) gaveUp(ctx context.Context, a commonArgs) {
	j.swept.invalidate(a.repoKey())
	if j.Pools.Serves() || a.Number == 0 {
		return
	}
	// Wait until this job has ended, or the new job would be dropped as its duplicate.
	ctx = context.WithoutCancel(ctx)
	time.AfterFunc(time.Minute, func() {
		if err := j.Queue.wakeSubjectOf(ctx, a); err != nil {
			j.Log.WarnContext(ctx, "a plan that failed is not queued again", "error", err)
		}
	})
}

// commonArgs has the arguments that identify what a job is about, whatever its kind.
type commonArgs struct {
	Repo       json.RawMessage   `json:"repo"` // a key, or a numeric ID in WaitingArgs
	Instance   engine.Instance   `json:"instance"`
	Number     int               `json:"number"`
	Head       string            `json:"head"`
	BaseBranch string            `json:"baseBranch"`
	Replaces   int64             `json:"replaces"`
	Subject    store.SubjectKind `json:"subject"`
	Name       string            `json:"name"`
	Branch     string            `json:"branch"`
	Commit     string            `json:"commit"`
	Tip        string            `json:"tip"`
	Env        string            `json:"env"`
	Project    string            `json:"member"`
	Delivery   string            `json:"delivery"`
	Ref        engine.CommentRef `json:"ref"`
}

// about returns the log attributes of a job. Empty ones are left out of its lines.
func (j *Jobs) about(ctx context.Context, job *rivertype.JobRow) []slog.Attr {
	a := argsOf(job)
	attrs := []slog.Attr{
		slog.String("ref", fmt.Sprintf("job-%d", job.ID)), slog.String("kind", job.Kind),
		slog.String(logs.Delivery, a.Delivery), slog.Any(logs.Repository, repoName{ctx, j.Repos, a.repoKey()}),
	}
	switch {
	case a.Subject == store.SubjectPull:
		attrs = append(attrs, slog.String(logs.Change, a.Name))
	case a.Subject != "":
		attrs = append(attrs, slog.String(string(a.Subject), a.Name))
	default:
		attrs = append(attrs, changeAttr(max(a.Number, a.Ref.Number)), slog.String("branch", a.Branch))
	}
	return append(attrs, slog.String("env", a.Env), slog.String("member", a.Project))
}

func argsOf(job *rivertype.JobRow) commonArgs {
	var a commonArgs
	_ = json.Unmarshal(job.EncodedArgs, &a) //nolint:musttag // the arguments are only used to describe and select jobs
	return a
}

func changeAttr(number int) slog.Attr { return slog.Int(logs.Change, number) }

func (a commonArgs) repoKey() string {
	var key string
	if json.Unmarshal(a.Repo, &key) == nil {
		return key
	}
	if id, err := strconv.ParseInt(string(a.Repo), 10, 64); err == nil {
		return engine.Repo{Instance: a.Instance, ID: id}.Key()
	}
	return ""
}

// repoName logs the name of a repository. It is looked up only if a line is written.
type repoName struct {
	ctx   context.Context //nolint:containedctx // the job's context, for the lookup
	repos store.Repos
	key   string
}

// LogValue implements slog.LogValuer. A repository that is not known, or cannot
// be looked up now, is named by its key.
func (n repoName) LogValue() slog.Value {
	if n.key == "" {
		return slog.Value{}
	}
	repo, err := n.repos.Get(context.WithoutCancel(n.ctx), n.key)
	if err != nil {
		return slog.StringValue(n.key)
	}
	return slog.StringValue(repo.FullName())
}

// changeOf returns the pull request that an event is about, or 0.
func changeOf(event engine.Event) int {
	switch e := event.(type) {
	case engine.ChangeUpdated:
		return e.Number
	case engine.ChangeClosed:
		return e.Number
	case engine.ReviewChanged:
		return e.Number
	case engine.CommandPosted:
		return e.Comment.Number
	}
	return 0
}
