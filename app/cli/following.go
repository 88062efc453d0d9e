package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// FollowOptions say how an apply is followed while it goes on.
type FollowOptions struct {
	ProgressJSON bool   `name:"progress-json" help:"Print progress to standard error as one JSON event per line."`
	ReportURL    string `name:"report-url" placeholder:"URL" help:"Post progress to this URL, such as /api/v1/reports of a chant server, with the token in CHANT_REPORT_TOKEN. A failed post is a warning."`
}

// following prints the events of an apply or a deployment, and posts them to --report-url. It stores nothing, because a
// command that dies is run again with a fresh plan.
type following struct {
	host   *Host
	asJSON bool
	posts  *posts // nil for none
	body   reports.Body
	passes int        // number of events from before the apply planned again
	table  *liveTable // nil where standard error is no terminal
}

// Save implements applying.Journal. It prints and posts the events since the last call.
func (f *following) Save(_ context.Context, a *applying.Apply) error {
	passes := a.Passes()
	if len(passes) == 0 {
		return nil
	}
	events, told := passes.Events(a.Report.Status != report.Planned), f.body.Events[f.passes:]
	if len(events) < len(told) || len(told) > 0 && events[0].Type != told[0].Type {
		f.passes, told = len(f.body.Events), nil
	}
	if f.table != nil {
		f.table.Show(passes)
	}
	f.body.Run.Op, f.body.Run.Commit = a.Op, a.State.Commit
	for _, e := range events[len(told):] {
		f.say(e)
	}
	f.add(events[len(told):]...)
	return nil
}

// deployed handles an event of a deployment. It prints only JSON, because a deployment prints its own progress lines.
func (f *following) deployed(e run.Event) {
	if f.asJSON {
		f.host.out().event(e)
	}
	f.add(e)
}

// add appends events to the run's body, and posts the whole body if one of them says that something has finished.
func (f *following) add(news ...run.Event) {
	f.body.Events = append(f.body.Events, news...)
	if f.posts != nil && slices.ContainsFunc(news, settles) {
		f.posts.put(f.body)
	}
}

func settles(e run.Event) bool {
	return e.Type == "component-done" || e.Type == "wave-done" || e.Type == "run-done"
}

// say prints one event as JSON, or else as text if a wave starts or a component finishes.
func (f *following) say(e run.Event) {
	switch {
	case f.asJSON:
		f.host.out().event(e)
	case f.table != nil: // the table shows the event
	case e.Type == "wave-start":
		f.host.out().progress(fmt.Sprintf("wave %d starts", e.Wave))
	case e.Type == "component-done" && e.BlockedBy != "":
		f.host.out().progress(fmt.Sprintf("%s: blocked by %s, not run", e.Component, e.BlockedBy))
	case e.Type == "component-done":
		f.host.out().progress(fmt.Sprintf("%s: %s", e.Component, e.Status))
	}
}

// event prints an event as a line of JSON.
func (term printer) event(e run.Event) {
	if text, err := json.Marshal(e); err == nil {
		_, _ = fmt.Fprintf(*term.stderr, "%s\n", text)
	}
}

// close ends the table, if there is one.
func (f *following) close() {
	if f.table != nil {
		f.table.End()
	}
}

// end posts the report and waits a bounded time for it.
func (f *following) end(r report.Report) {
	if f.posts == nil {
		return
	}
	if f.body.Run.Commit == "" { // nothing was to be applied, so nothing was saved
		f.body.Run.Op, f.body.Run.Commit = r.Op, r.Head
	}
	f.body.Report = &r
	f.posts.put(f.body)
	f.wait()
}

// wait ends the posts, and waits a bounded time for the last.
func (f *following) wait() {
	if f.posts != nil {
		close(f.posts.due)
		<-f.posts.done
	}
}

// followApply makes an apply resume from its resume record, store its progress there, and print its events. of says which
// command the record belongs to. The caller must close the result.
func (h *Host) followApply(ctx context.Context, c *checkout, in *applying.ApplyInput, o FollowOptions, r ResumeOptions, of string) (*following, error) {
	kept, err := h.keepRecord(ctx, r, of)
	if err != nil {
		return nil, err
	}
	f := h.follow(ctx, o, reports.Run{Repo: c.name(), Env: in.Env, Stage: string(report.Apply)})
	if !o.ProgressJSON {
		f.table = liveTableOn(h.Stderr, h.process().env("TERM"), h.Now)
	}
	if f.table != nil {
		h.Stderr = f.table // other output then appears above the table
	}
	kept.next, in.Journal, in.Resume = f, kept, kept.record
	if o.ProgressJSON {
		in.Progress = nil
	}
	return f, nil
}

// follow returns a following for a new run. The caller must end it, so that the last report is posted.
func (h *Host) follow(ctx context.Context, o FollowOptions, b reports.Run) *following {
	b.ID = uuid.NewString()
	f := &following{host: h, asJSON: o.ProgressJSON, body: reports.Body{Schema: 1, Run: b, Events: []run.Event{}}}
	if o.ReportURL != "" {
		f.posts = &posts{host: h, url: o.ReportURL, wait: postTime, due: make(chan reports.Body, 1), done: make(chan struct{})}
		go f.posts.run(context.WithoutCancel(ctx))
	}
	return f
}

// onlyWarnings is the progress function under --progress-json. It prints only warnings, for commands that have no
// report to put them in.
func (term printer) onlyWarnings(line string) {
	if strings.HasPrefix(line, "warning: ") {
		term.progress(line)
	}
}

// postTime is how long one post may take, and with it the end of a command.
const postTime = 5 * time.Second

// posts sends reports to a server in the background, so that no apply waits for it. A newer report replaces one that is
// not sent yet.
type posts struct {
	host *Host
	url  string
	wait time.Duration
	due  chan reports.Body // holds one report; a newer one replaces it
	done chan struct{}
}

// put queues a report in place of any unsent one. Only one goroutine may call it at a time.
func (p *posts) put(b reports.Body) {
	b.Events = slices.Clone(b.Events)
	select {
	case <-p.due:
	default:
	}
	p.due <- b
}

func (p *posts) run(ctx context.Context) {
	defer close(p.done)
	for b := range p.due {
		if err := p.post(ctx, b); err != nil {
			p.host.out().warnf("the progress could not be reported: %v", err)
		}
	}
}

func (p *posts) post(ctx context.Context, b reports.Body) error {
	ctx, cancel := context.WithTimeout(ctx, p.wait)
	defer cancel()
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if token := p.host.process().env("CHANT_REPORT_TOKEN"); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode >= http.StatusMultipleChoices {
		why, _ := io.ReadAll(io.LimitReader(resp.Body, 300))
		return fmt.Errorf("status %d: %s", resp.StatusCode, why)
	}
	return nil
}
