package httpd

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/sql/store"
)

// Ticks starts a ticker that paces the live updates of a run's page. It also returns the function that stops it.
type Ticks func() (ticks <-chan time.Time, stop func())

// EverySecond is the Ticks of a real server.
func EverySecond() (ticks <-chan time.Time, stop func()) {
	t := time.NewTicker(time.Second)
	return t.C, t.Stop
}

const (
	// quiet is the number of ticks without events after which a keep-alive line is sent, so that no proxy closes the
	// stream.
	quiet = 15
	// batch is how many events one update holds; a run of 200 members has 1,200.
	batch = 500
	// patience is how long a browser may take to read one update.
	patience = 10 * time.Second
)

// A story returns a run's events after a sequence number, and whether the run has ended. If so, they include its last
// event.
type story func(r *http.Request, after int64) (news []store.RunEvent, over bool, err error)

// eventStreams sends a run's progress to the browsers that show it.
type eventStreams struct {
	access  *access
	closing <-chan struct{}
	log     *slog.Logger
	ticks   Ticks
}

// follow streams a run as server-sent events. Each "progress" event has one JSON object a line, and the ID of the last
// of them, so that a browser can resume with Last-Event-ID. An "end" event follows when the run is over, and a further
// request gets 204, which stops the browser from reconnecting. The stream also ends when check no longer passes.
func (h *eventStreams) follow(check accessCheck, told story) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		f := &follower{streams: h, check: check, story: told, after: followedTo(r), out: w, control: http.NewResponseController(w)}
		news, over, err := f.look(r)
		switch {
		case errors.Is(err, store.ErrNotFound):
			plain(w, http.StatusNotFound, "no such run")
			return
		case err != nil:
			h.log.Error("following a run", "path", r.URL.Path, "error", err)
			plain(w, http.StatusInternalServerError, "the run cannot be read; see the server log")
			return
		case over && len(news) == 0 && r.Header.Get("Last-Event-ID") != "":
			w.WriteHeader(http.StatusNoContent)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Accel-Buffering", "no") // a buffering proxy would hold the events until the end
		_ = f.control.SetReadDeadline(time.Time{})
		if f.send([]byte("retry: 2000\n\n")) != nil {
			return
		}
		f.run(r, news, over)
	}
}

// followedTo is the number of the last event that the browser has.
func followedTo(r *http.Request) int64 {
	for _, text := range []string{r.Header.Get("Last-Event-ID"), r.URL.Query().Get("after")} {
		if seq, err := strconv.ParseInt(text, 10, 64); err == nil && seq >= 0 {
			return seq
		}
	}
	return 0
}

// follower is one browser that follows one run.
type follower struct {
	streams *eventStreams
	check   accessCheck
	story   story
	after   int64 // number of the last event sent
	out     http.ResponseWriter
	control *http.ResponseController
}

func (f *follower) run(r *http.Request, news []store.RunEvent, over bool) {
	ticks, stop := f.streams.ticks()
	defer stop()
	idle := 0
	for {
		idle++
		message := progress(news, f.after)
		switch {
		case over && len(news) < batch:
			_ = f.send(append(message, "event: end\ndata: over\n\n"...))
			return
		case len(message) > 0:
			idle = 0
		case idle >= quiet:
			idle, message = 0, []byte(":\n\n")
		}
		if f.send(message) != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-f.streams.closing:
			return
		case <-ticks:
		}
		_, err := f.streams.access.authorize(r, f.check)
		if err != nil {
			return
		}
		if news, over, err = f.look(r); err != nil {
			if r.Context().Err() == nil {
				f.streams.log.Error("following a run", "path", r.URL.Path, "error", err)
			}
			return
		}
	}
}

// look reads the events that have not been sent.
func (f *follower) look(r *http.Request) (news []store.RunEvent, over bool, err error) {
	news, over, err = f.story(r, f.after)
	if len(news) > 0 {
		f.after = news[len(news)-1].Seq
	}
	return news, over, err
}

// ofRun returns the events of one of this server's runs. It reads the status before the events, so that an ended run
// has all of them.
func (c *catalog) ofRun(r *http.Request, after int64) (news []store.RunEvent, over bool, err error) {
	id, err := pathID(r)
	if err != nil {
		return nil, false, err
	}
	status, _, err := c.facts.Runs.Status(r.Context(), id)
	if err != nil {
		return nil, false, err
	}
	news, err = c.facts.Runs.Events(r.Context(), id, after, batch)
	return news, status != string(hosting.RunRunning), err
}

// progress formats one update. It is empty if there are no events.
func progress(news []store.RunEvent, seq int64) []byte {
	if len(news) == 0 {
		return nil
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "id: %d\nevent: progress\n", seq)
	for _, e := range news {
		fmt.Fprintf(&b, "data: %s\n", e.Event)
	}
	b.WriteByte('\n')
	return b.Bytes()
}

func (f *follower) send(message []byte) error {
	if len(message) == 0 {
		return nil
	}
	_ = f.control.SetWriteDeadline(time.Now().Add(patience))
	if _, err := f.out.Write(message); err != nil {
		return err
	}
	return f.control.Flush()
}
