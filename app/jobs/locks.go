package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/sql/queue"
)

const (
	// lockWait is how soon a job comes again whose key another one holds.
	lockWait = time.Second
	// lockPatience is the longest pause of awaitLock. Its pauses add up to twice that.
	lockPatience = 64 * time.Millisecond
)

// lock takes a key for one job, or says that the job comes again soon.
func tryLock(ctx context.Context, replica *queue.Replica, key ...string) (unlock func(), err error) {
	unlock, ok, err := replica.TryLock(ctx, key...)
	if err == nil && !ok {
		err = river.JobSnooze(lockWait)
	}
	return unlock, err
}

// awaitLock is lock for short jobs. A job queues its successor just before it unlocks, and a snooze
// would delay that by a second or two.
func awaitLock(ctx context.Context, replica *queue.Replica, key ...string) (unlock func(), err error) {
	return patiently(func() (func(), error) { return tryLock(ctx, replica, key...) })
}

func patiently(lock func() (func(), error)) (unlock func(), err error) {
	for pause := time.Millisecond; ; pause *= 2 {
		if unlock, err = lock(); !errors.Is(err, &river.JobSnoozeError{}) || pause > lockPatience {
			return unlock, err
		}
		time.Sleep(pause)
	}
}
