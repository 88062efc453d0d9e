package engine

import (
	"context"
	"time"
)

// Cache stores what plans have read, for the plans of other jobs and machines. A failure is a miss.
type Cache interface {
	Get(ctx context.Context, key string) (value []byte, found bool)
	// Put stores a value. It replaces an existing value only if that expires no later than the new one.
	Put(ctx context.Context, key string, value []byte, expires time.Time)
	// TryLock reports busy while another plan holds the key. unlock is never nil.
	TryLock(ctx context.Context, key string) (unlock func(), busy bool)
}

// Reads says which earlier refreshes a plan may use instead of refreshing its resources itself.
type Reads int

// With NoReads a plan always refreshes. OwnReads allows the refreshes since its job began, and RecentReads any
// recent one.
const (
	NoReads Reads = iota
	OwnReads
	RecentReads
)

// Reuse lets plans share the result of a refresh, or a whole plan, through a cache.
type Reuse struct {
	Cache Cache
	Now   func() time.Time
	// Scope identifies the plans that may share a refresh.
	Scope string
	// Started is when the job began.
	Started time.Time
	Accepts Reads
	// Source identifies the root's inputs. If it is empty, only the refresh is shared.
	Source string
	// Files identifies the root's inputs that are not Terraform code.
	Files string
	// Mask returns a plan as it may be stored.
	Mask func(Planned) Planned
}
