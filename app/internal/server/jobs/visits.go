package jobs

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"sync"
	"time"
)

// quietAfter is how long after a change the sweep can rely on a pull request's update time. GitLab moves that at most once a
// minute, so a second comment may leave no trace.
const quietAfter = 2 * time.Minute

// sweepItem is a pull request, a branch or another thing that the sweep visits when it changes.
type sweepItem struct {
	name        string
	fingerprint string
	// quiet is the time from which every further change is certain to alter the item's fingerprint.
	quiet time.Time
	// period is how often it is visited without a change.
	period time.Duration
}

// slot returns the number of the period that a time is in. Periods start at different times for different items, which
// spreads the visits.
func (i sweepItem) slot(t time.Time) int64 {
	sum := sha256.Sum256([]byte(i.name))
	return (t.Unix() + int64(binary.BigEndian.Uint32(sum[:]))) / int64(i.period.Seconds())
}

type visit struct {
	fingerprint string
	at, quiet   time.Time
}

// visits is what the sweep remembers of one repository. All times are the forge's.
type visits struct {
	repoKey string
	last    map[string]visit
}

// ifDue calls do unless the item is unchanged since its last visit. do returns true to be called
// again by the next sweep. Without the forge's time, everything is due.
func (v *visits) ifDue(i sweepItem, now time.Time, do func() (again bool, err error)) error {
	if last, found := v.last[i.name]; found && last.fingerprint == i.fingerprint {
		reliable := !now.IsZero() && !last.at.Before(last.quiet)
		if reliable && i.slot(last.at) == i.slot(now) {
			return nil
		}
		i.quiet = last.quiet
	}
	delete(v.last, i.name)
	again, err := do()
	if err == nil && !again && !now.IsZero() {
		v.last[i.name] = visit{i.fingerprint, now, i.quiet}
	}
	return err
}

// prune drops visits that are too old to matter, such as those of closed pull requests.
func (v *visits) prune(now time.Time) {
	maps.DeleteFunc(v.last, func(_ string, last visit) bool { return now.Sub(last.at) > recheckPeriod })
}

// sweepMemory holds the visits by listed name. It is not stored, so a restart or a reload visits everything.
// The zero value is ready to use.
type sweepMemory struct {
	mu      sync.Mutex
	byName  map[string]*visits
	invalid map[string]bool // by repository key
}

// take hands a repository's visits to one sweep, which returns them with put.
func (m *sweepMemory) take(name string) *visits {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := m.byName[name]
	delete(m.byName, name)
	if v == nil {
		return &visits{last: map[string]visit{}}
	}
	if m.invalid[v.repoKey] {
		delete(m.invalid, v.repoKey)
		clear(v.last)
	}
	return v
}

func (m *sweepMemory) put(name string, v *visits) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byName == nil {
		m.byName = map[string]*visits{}
	}
	m.byName[name] = v
}

// invalidate makes the next sweep visit everything in a repository.
func (m *sweepMemory) invalidate(repoKey string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.invalid == nil {
		m.invalid = map[string]bool{}
	}
	m.invalid[repoKey] = true
}
