package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// logSync syncs SQLite's write-ahead log once for many commits, without holding the write connection.
// synchronous(FULL) would make the same call for each commit, under the write lock. That is safe: the log is replayed
// in order, so a sync covers every earlier commit, and at synchronous(NORMAL) SQLite syncs both files before it reuses
// the log.
type logSync struct {
	file *os.File // stays open, so that a sync reports every write error
	sync func(*os.File) error

	mu            sync.Mutex
	ended         *sync.Cond
	running       bool
	started, done int64 // numbers of syncs
	failed        error
}

// openLogSync opens the log of the database at path, which must be open: the
// log exists from the first access until the last connection is closed.
func openLogSync(path string) (*logSync, error) {
	file, err := os.OpenFile(path+"-wal", os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("opening the log of the database: %w", err)
	}
	// The log's directory entry must be on the disk too.
	dir, err := os.Open(filepath.Dir(path))
	if err == nil {
		err = errors.Join(dir.Sync(), dir.Close())
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("syncing the directory of the database: %w", err), file.Close())
	}
	s := &logSync{file: file, sync: syncData}
	s.ended = sync.NewCond(&s.mu)
	return s, nil
}

// wait returns once every earlier commit is on the disk. After one failure it always fails, because a later sync
// cannot tell whether the lost pages were written. On PostgreSQL it does nothing.
func (s *logSync) wait() error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for mine := s.started + 1; s.done < mine && s.failed == nil; {
		if s.running { // a running sync may have begun before our commit
			s.ended.Wait()
			continue
		}
		s.running = true
		s.started++
		s.mu.Unlock()
		err := s.sync(s.file)
		s.mu.Lock()
		s.running = false
		s.done = s.started
		if err != nil {
			s.failed = fmt.Errorf("the database cannot be written to the disk: %w; restart the server", err)
		}
		s.ended.Broadcast()
	}
	return s.failed
}

func (s *logSync) close() error {
	if s == nil {
		return nil
	}
	return s.file.Close()
}
