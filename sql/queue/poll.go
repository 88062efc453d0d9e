package queue

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riversqlite"

	"github.com/chant-bot/chant/sql/store"
)

// Finds a job that waits in a queue.
const anyWaiting = `SELECT 1 FROM river_job WHERE state = 'available' AND queue = $1 LIMIT 1`

// recheckDelay is how soon a queue is read again while it has a job that could not be taken,
// such as a retry that is not due yet.
const recheckDelay = 50 * time.Millisecond

// pollDriver checks on a read connection whether a job waits before it takes one. River's own
// fetch always writes, which delays other writers. Its notifications are rows that must be polled;
// here a commit wakes the queues of this process.
type pollDriver struct {
	*riversqlite.Driver
	db     *store.DB
	queues []string
	// recheck has the queues that are due to be read again.
	recheck chan string
}

func newPollDriver(d *store.DB, queues []string) *pollDriver {
	return &pollDriver{Driver: riversqlite.New(d.Write), db: d, queues: queues, recheck: make(chan string, len(queues))}
}

// SupportsListenNotify implements riverdriver.Driver. Claiming support keeps River from writing a notification row for
// each job.
func (*pollDriver) SupportsListenNotify() bool { return false }

// GetListener implements riverdriver.Driver.
func (d *pollDriver) GetListener(*riverdriver.GetListenenerParams) riverdriver.Listener {
	return &wakes{committed: d.db.Committed(), queues: d.queues, recheck: d.recheck}
}

// GetExecutor implements riverdriver.Driver.
func (d *pollDriver) GetExecutor() riverdriver.Executor {
	return &pollExecutor{Executor: d.Driver.GetExecutor(), db: d.db, recheck: d.recheck, timers: map[string]*time.Timer{}}
}

type pollExecutor struct {
	riverdriver.Executor
	db      *store.DB
	recheck chan<- string

	mu     sync.Mutex
	timers map[string]*time.Timer // by queue
}

// JobGetAvailable implements riverdriver.Executor.
func (e *pollExecutor) JobGetAvailable(ctx context.Context, params *riverdriver.JobGetAvailableParams) (*riverdriver.JobGetAvailableResult, error) {
	var one int
	err := e.db.Read.QueryRowContext(ctx, anyWaiting, params.Queue).Scan(&one)
	if errors.Is(err, sql.ErrNoRows) {
		return &riverdriver.JobGetAvailableResult{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking for jobs in %s: %w", params.Queue, err)
	}
	taken, err := e.Executor.JobGetAvailable(ctx, params)
	if err == nil { // a failure, such as a full disk, waits for the next poll
		e.recheckSoon(params.Queue)
	}
	return taken, err
}

func (e *pollExecutor) recheckSoon(queue string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if timer, ok := e.timers[queue]; ok {
		timer.Reset(recheckDelay)
		return
	}
	e.timers[queue] = time.AfterFunc(recheckDelay, func() {
		select {
		case e.recheck <- queue:
		default: // the next poll finds the job
		}
	})
}
