// Package pools says in which queue a job belongs, and which queues a process takes jobs from. A pool is a named set of
// workers to which the operator maps environments. The package does no I/O.
package pools

import (
	"path"
	"strings"
)

// Reserved names of pools.
const (
	// Default is the pool of the environments that the operator has not mapped.
	Default = "default"
	// None is the pool of a process that runs no repository code.
	None = "none"
)

// Layout is what one process knows about the pools.
type Layout struct {
	// Names lists all pools. Without a mapping it has at most Default.
	Names []string
	// Mapped says that the operator maps environments to pools. Each job then has one environment.
	Mapped bool
	// Own is the pool that the process was started with: a name, None, or "" for a server that also works for Default.
	Own string
}

// Serves reports whether the process takes webhooks, shows pages and writes notes.
func (l Layout) Serves() bool { return l.Own == "" || l.Own == None }

// Works returns the pool whose jobs the process runs, or "".
func (l Layout) Works() string {
	switch l.Own {
	case "":
		return Default
	case None:
		return ""
	}
	return l.Own
}

// Queue returns the name of a pool's queue for one kind of work. If pool is "", or the operator maps no environments to
// pools, the name is just that of the work.
func (l Layout) Queue(work, pool string) string {
	if !l.Mapped || pool == "" {
		return work
	}
	return work + "-" + pool
}

// Queues returns the queues of one kind of work that the process takes jobs from. If environments are mapped to pools,
// a server also takes the jobs that have no pool yet, only to pass them on.
func (l Layout) Queues(work string) (queues []string) {
	if pool := l.Works(); pool != "" {
		queues = append(queues, l.Queue(work, pool))
	}
	if l.Mapped && l.Serves() {
		queues = append(queues, work)
	}
	return queues
}

// Split returns the kind of work and the pool in a queue's name. It is the inverse of Queue.
func (l Layout) Split(queue string) (work, pool string) {
	work, pool, _ = strings.Cut(queue, "-")
	if !l.Mapped && pool == "" {
		return work, Default
	}
	return work, pool
}

// Matches reports whether an environment's name matches a glob, in which * stands for any text.
func Matches(glob, env string) bool {
	same, _ := path.Match(glob, env) // the settings allow no other wildcard
	return same
}
