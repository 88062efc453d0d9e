package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/sql/queue"
)

const (
	// lockWait is how long a job snoozes when another one holds its lock.
	lockWait = time.Second
	// maxLockPause is the longest pause of awaitLock. Its pauses add up to twice that.
	maxLockPause = 64 * time.Millisecond
)

// tryLock takes a lock that all replicas share. If it is held, the error snoozes the job.
func tryLock(ctx context.Context, replica *queue.Replica, key ...string) (unlock func(), err error) {
	unlock, ok, err := replica.TryLock(ctx, key...)
	if err == nil && !ok {
		err = river.JobSnooze(lockWait)
	}
	return unlock, err
}

// awaitLock is tryLock that retries for a moment. A short job queues its successor just before it unlocks, and a snooze
// would delay that by a second or two.
func awaitLock(ctx context.Context, replica *queue.Replica, key ...string) (unlock func(), err error) {
	return retryLock(func() (func(), error) { return tryLock(ctx, replica, key...) })
}

func retryLock(lock func() (func(), error)) (unlock func(), err error) {
	for pause := time.Millisecond; ; pause *= 2 {
		if unlock, err = lock(); !errors.Is(err, &river.JobSnoozeError{}) || pause > maxLockPause {
			return unlock, err
		}
		time.Sleep(pause)
	}
}
