package store

import (
	"context"
	"database/sql"
	"time"
)

// SQLite's write-ahead log is checkpointed in the background, because a commit that also checkpoints takes ten times
// as long. A checkpoint waits for a quiet moment, so that it does not compete for the disk with a burst of writes.
const (
	// checkpointPause is how long commits gather before their pages are copied.
	checkpointPause = 500 * time.Millisecond
	// A quiet moment has fewer than calmCommits in calmTime. Without one, a checkpoint starts after mostGathered
	// commits, which write about 400 MB.
	calmTime     = 100 * time.Millisecond
	calmCommits  = 15
	mostGathered = 4 * time.Second
	// writerCheckpoint is the size of the log, in pages, at which a commit checkpoints by itself. That is 1 GB, and is
	// reached only if background checkpoints fail.
	writerCheckpoint = "wal_autocheckpoint(250000)"
)

type checkpointer struct {
	conn    *sql.DB
	write   *sql.DB
	commits func() int64
	dirty   chan struct{} // buffered, so that one signal can wait
	cancel  context.CancelFunc
	ended   chan struct{}
}

// startCheckpoints checkpoints on conn until close, even after ctx has ended. commits counts the commits on write, the
// only connection that writes.
func startCheckpoints(ctx context.Context, conn, write *sql.DB, commits func() int64) *checkpointer {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	c := &checkpointer{
		conn: conn, write: write, commits: commits,
		dirty: make(chan struct{}, 1), cancel: cancel, ended: make(chan struct{}),
	}
	go c.run(ctx)
	return c
}

// committed says that the log has grown.
func (c *checkpointer) committed() {
	if c == nil { // PostgreSQL
		return
	}
	select {
	case c.dirty <- struct{}{}:
	default:
	}
}

func (c *checkpointer) run(ctx context.Context) {
	defer close(c.ended)
	for {
		select {
		case <-c.dirty:
		case <-ctx.Done():
			return
		}
		calm, err := c.gather(ctx)
		if err != nil {
			return
		}
		c.copy(ctx)
		if !calm {
			c.copyAll(ctx)
		}
	}
}

// gather waits for a quiet moment. calm is false if it gave up waiting.
func (c *checkpointer) gather(ctx context.Context) (calm bool, err error) {
	for waited, pause := time.Duration(0), checkpointPause; waited < mostGathered; waited, pause = waited+pause, calmTime {
		before := c.commits()
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return false, ctx.Err()
		}
		if c.commits()-before < calmCommits*int64(pause/calmTime) {
			return true, nil
		}
	}
	return false, nil
}

// copyAll checkpoints the whole log, so that SQLite can start it again from the beginning. Under steady writes that
// would never finish, so it makes several shrinking passes, and blocks the writer during the last.
func (c *checkpointer) copyAll(ctx context.Context) {
	for range 2 {
		c.copy(ctx)
	}
	held, err := c.write.Conn(ctx)
	if err != nil {
		return
	}
	c.copy(ctx)
	_ = held.Close() // goes back to its pool
}

// copy runs one checkpoint. It ignores a failure, which the writer's own checkpoint will report.
func (c *checkpointer) copy(ctx context.Context) {
	_, _ = c.conn.ExecContext(ctx, "PRAGMA wal_checkpoint(PASSIVE)")
}

func (c *checkpointer) close() error {
	if c == nil {
		return nil
	}
	c.cancel()
	<-c.ended
	return c.conn.Close()
}
