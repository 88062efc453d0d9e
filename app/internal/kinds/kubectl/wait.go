package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

var errNotReady = errors.New("the manifest was applied, but its workloads are not ready")

// rollout is a workload that an apply waits for.
type rollout struct {
	readiness
	written object
	seen    object // at the last reading
	// since is a resource version from before the workload ended.
	since string
}

// rollouts returns what to wait for. Call it before the first write, because a Job may end and disappear at once.
func (c *client) rollouts(ctx context.Context, p *plan, all []change) (pending []*rollout) {
	for _, ch := range all {
		since, awaited := p.Awaited[ch.object.address()]
		complete := ch.object.typ() == jobType && !ch.startsAnew() && readinessOf(ch.live).ready
		if !awaited || complete {
			continue
		}
		if ch.startsAnew() {
			since = c.bookmark(ctx, ch.object)
		}
		pending = append(pending, &rollout{written: ch.object, since: since})
	}
	return pending
}

// wait waits for the rollouts. It polls, because that needs no permission but get.
func (c *client) wait(ctx context.Context, s step, pending []*rollout) error {
	if len(pending) == 0 {
		return nil
	}
	c.log(fmt.Sprintf("Waiting up to %s for workloads to be ready", s.timeout()))
	var readErr error // the server may be back before the timeout
	ended, err := poll(ctx, s.timeout(), func(ctx context.Context) (bool, error) {
		readErr = c.observe(ctx, s, pending)
		pending = slices.DeleteFunc(pending, func(r *rollout) bool { return r.ready })
		return len(pending) == 0 || slices.ContainsFunc(pending, func(r *rollout) bool { return r.failed }), nil
	})
	if len(pending) == 0 {
		return nil
	}
	var lines []string
	for _, r := range pending {
		lines = append(lines, r.written.address()+": "+cmp.Or(r.reason, "it could not be read"))
	}
	switch {
	case err != nil:
		lines = append(lines, "The wait was interrupted. Apply again to resume it.")
	case stderrOf(readErr) != "":
		lines = append(lines, readErr.Error())
	case !ended:
		lines = append(lines, fmt.Sprintf(`The step's "timeout" of %s has passed. Merge a fix or a revert, or apply again to wait longer.`, s.timeout()))
	}
	return userError("%w\n%s", errNotReady, strings.Join(lines, "\n"))
}

// observe reads the workloads once, and logs what has changed.
func (c *client) observe(ctx context.Context, s step, pending []*rollout) error {
	var objects []object
	var bookmark string
	for _, r := range pending {
		objects = append(objects, r.written)
		if bookmark == "" {
			bookmark = c.bookmark(ctx, r.written)
		}
	}
	live, err := c.get(ctx, objects...)
	if err != nil {
		return err
	}
	for _, r := range pending {
		now := live[r.written.address()]
		state := readinessOf(now)
		switch {
		case now.IsAbsent() && r.written.expires():
			state = c.lastState(ctx, r.written, r.since)
		case s.overwritten(r.seen, now):
			state = readiness{failed: true, reason: "something else changed its pod template during the wait; plan again"}
		}
		if state != r.readiness {
			c.log(r.written.address() + ": " + state.reason)
		}
		r.readiness = state
		r.seen = now
		r.since = cmp.Or(bookmark, now.meta("resourceVersion"))
	}
	return nil
}

func (c *client) jobQuery(job object) string {
	return c.collection(job, "jobs") + "?fieldSelector=" + url.QueryEscape("metadata.name="+job.meta("name"))
}

// bookmark returns the current resource version of the list of Jobs, to replay events from. It is "" unless o expires
// and may be listed. The Job's own version can be older than the events that the server keeps.
func (c *client) bookmark(ctx context.Context, o object) string {
	if !o.expires() {
		return ""
	}
	res, _ := c.raw(ctx, "get", c.jobQuery(o)) // lastState reports a missing version if it needs one
	list, _ := digest.Decode(res.Stdout)
	return text(list, "metadata", "resourceVersion")
}

// lastState replays the events of a Job that is gone, because a failed Job deletes itself too.
func (c *client) lastState(ctx context.Context, job object, since string) readiness {
	res, _ := c.raw(ctx, "get", c.jobQuery(job)+"&watch=true&timeoutSeconds=2&resourceVersion="+url.QueryEscape(since))
	var last digest.Value
	for line := range strings.Lines(string(res.Stdout)) {
		last, _ = digest.Decode([]byte(line))
	}
	if text(last, "type") != "DELETED" {
		return readiness{failed: true, reason: "it was deleted before its result was read; give the apply credentials list and watch on Jobs, or raise ttlSecondsAfterFinished to 60"}
	}
	if state := readinessOf(object{last.Get("object")}); state.ready {
		return state
	}
	return readiness{failed: true, reason: "it did not complete, and was deleted; the next apply runs it again"}
}

// poll calls check at least once, and until it is done or the time is over.
func poll(ctx context.Context, limit time.Duration, check func(context.Context) (bool, error)) (done bool, err error) {
	start := time.Now()
	for pause := time.Second / 4; ; pause = min(2*pause, 5*time.Second) {
		attempt, cancel := context.WithTimeout(ctx, 2*time.Minute)
		done, err = check(attempt)
		cancel()
		left := limit - time.Since(start)
		if done || err != nil || left <= 0 {
			return done, err
		}
		select {
		case <-ctx.Done():
			return false, context.Cause(ctx)
		case <-time.After(min(pause, left)):
		}
	}
}
