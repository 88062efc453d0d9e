package runctl

import (
	"sync"
	"time"
)

// clock is a timer that can be paused. A step's clock is paused while the step waits for a worker, so that other
// people's work cannot make it time out.
type clock struct {
	mu     sync.Mutex
	timer  *time.Timer
	left   time.Duration // the time that remained when the timer last started
	since  time.Time
	pauses int
}

func startClock(after time.Duration, expire func()) *clock {
	return &clock{timer: time.AfterFunc(after, expire), left: after, since: time.Now()}
}

// pause stops the clock until resume is called. Pauses may overlap.
func (c *clock) pause() (resume func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pauses++
	if c.timer.Stop() {
		c.left -= time.Since(c.since)
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.pauses--
		if c.pauses == 0 {
			c.since = time.Now()
			c.timer.Reset(c.left)
		}
	}
}

// stop pauses the clock for good.
func (c *clock) stop() bool {
	c.pause()
	return true
}
