package queue

import (
	"context"
	"fmt"

	"github.com/riverqueue/river/riverdriver"
)

// topicInsert is River's notification topic for new jobs.
const topicInsert = "river_insert"

// wakes makes this process's queues look for jobs after each commit that may have added one. Otherwise every job would
// wait for the next poll.
type wakes struct {
	committed <-chan struct{}
	recheck   <-chan string
	queues    []string
	due       []string // the queues not yet woken for the last commit
}

// WaitForNotification implements riverdriver.Listener. It must not be called concurrently.
func (w *wakes) WaitForNotification(ctx context.Context) (*riverdriver.Notification, error) {
	for len(w.due) == 0 {
		select {
		case <-w.committed:
			w.due = w.queues
		case queue := <-w.recheck:
			w.due = []string{queue}
		case <-ctx.Done():
			return nil, ctx.Err() //nolint:wrapcheck // the queue tells its own cancellation by it
		}
	}
	name := w.due[0]
	w.due = w.due[1:]
	return &riverdriver.Notification{Topic: topicInsert, Payload: fmt.Sprintf(`{"queue": %q}`, name)}, nil
}

// The other methods of riverdriver.Listener do nothing, because there is no connection.

// Connect implements riverdriver.Listener.
func (*wakes) Connect(context.Context) error { return nil }

// Close implements riverdriver.Listener.
func (*wakes) Close(context.Context) error { return nil }

// Listen implements riverdriver.Listener. Only topicInsert gets notifications.
func (*wakes) Listen(context.Context, string) error { return nil }

// Unlisten implements riverdriver.Listener.
func (*wakes) Unlisten(context.Context, string) error { return nil }

// Ping implements riverdriver.Listener.
func (*wakes) Ping(context.Context) error { return nil }

// Schema implements riverdriver.Listener.
func (*wakes) Schema() string { return "" }

// SetAfterConnectExec implements riverdriver.Listener.
func (*wakes) SetAfterConnectExec(string) {}
