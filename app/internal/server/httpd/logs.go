package httpd

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

const (
	maxSteps      = 1000    // on one page
	maxPageOutput = 2 << 20 // bytes; older steps are only linked
	followOutput  = 2       // seconds between updates of a page with new output
)

// logPages serves the output of plans and applies.
type logPages struct {
	out   *renderer
	facts *storage.Facts
	log   *slog.Logger
}

// output returns the steps of a subject that the viewer may read, and makes the page update while they are active.
func (h *logPages) output(r *http.Request, subject steplog.Subject, frame *pages.Frame) ([]pages.StepOutput, error) {
	logs, err := store.NewStepLogs(h.facts.DB).List(r.Context(), subject.Key, maxSteps)
	logs = slices.DeleteFunc(logs, func(l store.StepLog) bool { return !viewerOf(r).readsLogs(l.RepoKey) })
	steps, size := make([]pages.StepOutput, len(logs)), 0
	for i, l := range slices.Backward(logs) {
		steps[i] = pages.StepOutput{
			Title: l.Title, URL: fmt.Sprintf("%s/%d", subject.Path(), l.ID), Started: l.Started, Done: l.Done, Text: l.Tail,
			Folded: l.Done && !r.URL.Query().Has("expand"),
		}
		if size += len(l.Tail); size > maxPageOutput {
			steps[i].Text, steps[i].Partial = "", true
		} else if l.HeadSize+l.Omitted > 0 {
			_, steps[i].Text, _ = strings.Cut(l.Tail, "\n")
			steps[i].Partial = true
		}
		// The log of a killed server is never closed.
		if age := time.Since(l.Updated); age < 10*time.Second || !l.Done && age < 24*time.Hour {
			frame.Refresh, frame.Every = followOutput, followOutput
		}
		if frame.Title == "" {
			frame.Title = l.Subject
		}
	}
	if err != nil || query(r) == "" {
		return steps, err
	}
	return h.searchOutput(r, logs, steps)
}

// searchOutput reduces the steps of logs to their lines with the text that the viewer searches for.
func (h *logPages) searchOutput(r *http.Request, logs []store.StepLog, steps []pages.StepOutput) (found []pages.StepOutput, err error) {
	text, size := strings.ToLower(query(r)), 0
	err = store.NewStepLogs(h.facts.DB).EachHead(r.Context(), logs, func(l store.StepLog, head string) {
		step := steps[0]
		steps, step.Partial, step.Folded = steps[1:], false, false
		if l.Omitted > 0 {
			head += "\n"
		}
		var lines strings.Builder
		for line := range strings.Lines(head + l.Tail) {
			if !strings.Contains(strings.ToLower(line), text) {
				continue
			}
			if size += len(line); size > maxPageOutput {
				step.Partial = true
				break
			}
			lines.WriteString(line)
		}
		step.Text = lines.String()
		if step.Text != "" || step.Partial {
			found = append(found, step)
		}
	})
	return found, err
}

func (h *logPages) logs(r *http.Request) (pages.Page, error) {
	return h.logPage(r, steplog.Subject{Key: logKey(r)}, h.out.frame(r, "", "runs"))
}

func (h *logPages) logPage(r *http.Request, subject steplog.Subject, frame pages.Frame) (pages.Page, error) {
	frame.Refresh, frame.Every = lookAgain, lookAgain
	steps, err := h.output(r, subject, &frame)
	if frame.Title == "" { // the job is probably queued
		frame.Title, frame.Refresh, frame.Every = "Log", followOutput, followOutput
	}
	return pages.Logs{Frame: frame, Output: steps}, err
}

func logKey(r *http.Request) string { return chi.URLParam(r, "key") }

// stepLog serves the whole log of one step as plain text.
func (h *logPages) stepLog(w http.ResponseWriter, r *http.Request) {
	id, _ := pathID(r) // no log has the ID 0
	log, head, err := store.NewStepLogs(h.facts.DB).Get(r.Context(), logKey(r), id)
	switch {
	case errors.Is(err, store.ErrNotFound):
		plain(w, http.StatusNotFound, "no such log; it may have expired")
	case err != nil:
		h.log.Error("reading a step log", "path", r.URL.Path, "error", err)
		plain(w, http.StatusInternalServerError, "cannot read the log; see the server log")
	default:
		if log.Omitted > 0 {
			head += fmt.Sprintf("\n[%d bytes omitted; raise logs.maxBytes]\n", log.Omitted)
		}
		plain(w, http.StatusOK, strings.TrimSuffix(head+log.Tail, "\n"))
	}
}
