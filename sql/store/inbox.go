package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// ErrClosed means that the inbox is closed, and the forge must send the delivery again.
var ErrClosed = errors.New("the inbox is closed")

// Bounds of one commit, so that one large body does not hold up many.
const (
	maxBatch      = 512
	maxBatchBytes = 16 << 20
)

// commitTime limits how long storing a batch may take, because a dead connection would block all later ones. It is
// longer than a forge waits, since a delivery that is stored late is still processed.
const commitTime = time.Minute

// Wake queues the job that processes deliveries, in the transaction that stores them. queued is false if one is
// waiting already.
type Wake func(ctx context.Context, tx *sql.Tx) (queued bool, err error)

// Inbox stores webhook deliveries durably, in batches. Those that arrive during a commit go into the next one. If no
// commit is in progress, the caller commits on its own goroutine, so a single delivery is not delayed.
type Inbox struct {
	db    *DB
	wake  Wake
	limit time.Duration // of one commit

	mu      sync.Mutex
	waiting []*waiter
	leading bool // a goroutine is committing, and will see to the waiting deliveries
	closed  bool
	leaders sync.WaitGroup

	arrivals arrivals
}

// waiter is one Accept that waits for its commit.
type waiter struct {
	row    db.InsertDeliveryParams
	header []byte
	body   []byte // compressed
	// answer receives one result. It is buffered, so that the committing goroutine never blocks.
	answer chan accepted
}

type accepted struct {
	fresh bool
	err   error
}

// NewInbox takes deliveries into d. Close it before d.
func NewInbox(d *DB, wake Wake) *Inbox {
	begin := time.Now()
	return &Inbox{db: d, wake: wake, limit: commitTime, arrivals: arrivals{now: func() time.Duration { return time.Since(begin) }}}
}

// Accept stores a delivery, and returns once it is on the disk. d.State is DeliveryPending, which wakes the worker, or
// DeliveryIgnored with an Outcome. fresh is false, and nothing happens, if the forge has sent its GUID before. If ctx
// ends first, the delivery may still be stored, but the caller may reuse its body. It is safe for concurrent use.
func (b *Inbox) Accept(ctx context.Context, d Delivery) (fresh bool, err error) {
	header, err := json.Marshal(d.Header)
	if err != nil {
		return false, fmt.Errorf("encoding the header of delivery %s: %w", d.GUID, err)
	}
	b.arrivals.note()
	w := &waiter{row: insertParams(d), header: header, body: pack(d.Body), answer: make(chan accepted, 1)}
	lead, err := b.enter(w)
	if err != nil {
		return false, err
	}
	if lead {
		// One cancelled caller must not roll back the deliveries of the others.
		b.lead(context.WithoutCancel(ctx))
	}
	select {
	case a := <-w.answer:
		return a.fresh, a.err
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// enter adds w to the next batch. lead reports that the caller must commit it.
func (b *Inbox) enter(w *waiter) (lead bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return false, ErrClosed
	}
	b.waiting = append(b.waiting, w)
	if b.leading {
		return false, nil
	}
	b.leading = true
	b.leaders.Add(1)
	return true, nil
}

// lead commits one batch. If more deliveries have arrived, it starts a goroutine for the next batch before it waits
// for the disk.
func (b *Inbox) lead(ctx context.Context) {
	defer b.leaders.Done()
	batch := b.take()
	limited, cancel := context.WithTimeout(ctx, b.limit)
	answers := b.commit(limited, batch)
	cancel()
	b.mu.Lock()
	b.leading = len(b.waiting) > 0
	if b.leading {
		b.leaders.Add(1)
		go b.lead(ctx)
	}
	b.mu.Unlock()
	// A duplicate also waits for the disk, because the original may be in the same batch.
	if err := b.db.log.wait(); err != nil {
		for i := range answers {
			answers[i] = accepted{err: err}
		}
	}
	for i, w := range batch {
		w.answer <- answers[i]
	}
}

// take takes what one commit can hold.
func (b *Inbox) take() []*waiter {
	b.mu.Lock()
	defer b.mu.Unlock()
	n, size := 0, 0
	for n < len(b.waiting) && n < maxBatch && size < maxBatchBytes {
		size += len(b.waiting[n].body)
		n++
	}
	batch := b.waiting[:n:n]
	b.waiting = b.waiting[n:]
	if len(b.waiting) == 0 {
		b.waiting = nil
	}
	return batch
}

// commit stores a batch. If that fails, it tries each delivery alone, so that one bad delivery does not lose the
// others. A forge does not resend them by itself.
func (b *Inbox) commit(ctx context.Context, batch []*waiter) []accepted {
	fresh, err := b.store(ctx, batch)
	answers := make([]accepted, len(batch))
	for i := range batch {
		switch {
		case err == nil:
			answers[i].fresh = fresh[i]
		case len(batch) > 1:
			answers[i] = b.commit(ctx, batch[i:i+1])[0]
		default:
			answers[i].err = fmt.Errorf("storing a delivery: %w", err)
		}
	}
	return answers
}

// A burst is rush deliveries within rushTime. One push or comment causes two to four.
const (
	rush     = 8
	rushTime = 20 * time.Millisecond
)

// arrivals is a ring buffer with the times of the last rush deliveries.
type arrivals struct {
	now   func() time.Duration // since the inbox was opened
	count atomic.Uint64
	times [rush]atomic.Int64
}

func (a *arrivals) note() {
	a.times[a.count.Add(1)%rush].Store(int64(a.now()))
}

// rushing reports whether a burst is in progress.
func (a *arrivals) rushing() bool {
	count := a.count.Load()
	return count >= rush && a.now()-time.Duration(a.times[(count+1)%rush].Load()) < rushTime
}

// Yield waits during a burst, for at most the given time, so that processing deliveries does not slow down storing
// them. A forge waits only seconds for its answer, and does not resend. Call it between deliveries.
func (b *Inbox) Yield(ctx context.Context, most time.Duration) {
	if !b.arrivals.rushing() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	again := time.NewTicker(rushTime / 4)
	defer again.Stop()
	for b.arrivals.rushing() {
		select {
		case <-again.C:
		case <-ctx.Done():
			return
		}
	}
}

// Close refuses further deliveries, and returns once the accepted ones are stored. Call it before closing the
// database.
func (b *Inbox) Close() error {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	b.leaders.Wait()
	return nil
}

func (b *Inbox) store(ctx context.Context, batch []*waiter) ([]bool, error) {
	fresh, queued := make([]bool, len(batch)), false
	rows := ctx
	if b.db.Postgres == nil {
		// SQLite needs no timeout, and its driver would start a goroutine for each cancellable statement.
		rows = context.WithoutCancel(ctx)
	}
	err := b.db.lazyTx(rows, func(tx *sql.Tx) (err error) {
		q, pending := new(db.Queries), false
		for i, w := range batch {
			ids, err := q.InsertDelivery(rows, tx, w.row)
			if err != nil {
				return err
			}
			if len(ids) == 0 {
				continue
			}
			content := db.InsertDeliveryContentParams{DeliveryID: ids[0], Header: w.header, Body: w.body}
			if err := q.InsertDeliveryContent(rows, tx, content); err != nil {
				return err
			}
			fresh[i] = true
			pending = pending || w.row.State == string(DeliveryPending)
		}
		if !pending {
			return nil
		}
		queued, err = b.wake(ctx, tx)
		return err
	})
	if queued && err == nil {
		b.db.mayHaveQueued()
	}
	return fresh, err
}

func insertParams(d Delivery) db.InsertDeliveryParams {
	return db.InsertDeliveryParams{
		Instance: d.Instance.String(), Guid: d.GUID, Event: d.Event, Action: d.Action, Installation: d.Installation,
		RepoID: d.Repo.ID, RepoOwner: d.Repo.Owner, RepoName: d.Repo.Name,
		SenderID: d.Sender.ID, Sender: d.Sender.Login, SenderBot: d.Sender.Bot, ReceivedAt: millis(d.ReceivedAt),
		State: string(d.State), Outcome: d.Outcome, OutcomeAt: millis(d.OutcomeAt),
	}
}
