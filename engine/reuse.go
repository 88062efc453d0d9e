package engine

import (
	"context"
	"time"
)

// Cache stores what plans have read, for the plans of other jobs and machines. A failure is a miss.
type Cache interface {
	Get(ctx context.Context, key string) (value []byte, found bool)
	// Put replaces only a value that expires no later.
	Put(ctx context.Context, key string, value []byte, expires time.Time)
	// TryLock reports busy while another plan holds the key. unlock is never nil.
	TryLock(ctx context.Context, key string) (unlock func(), busy bool)
}

// Reads are the reads of the cloud that a plan may use in place of its own.
type Reads int

// With NoReads a plan always refreshes. OwnReads are those made since its job began.
const (
	NoReads Reads = iota
	OwnReads
	RecentReads
)

// Reuse lets a plan tell later plans what it read from the cloud, and use what earlier ones read.
type Reuse struct {
	Cache Cache
	Now   func() time.Time
	// Scope identifies the plans that may share a read.
	Scope string
	// Started is when the job began.
	Started time.Time
	Accepts Reads
	// Source identifies the root's inputs. If it is empty, only the refresh is shared.
	Source string
	// Files identifies those of its inputs that are not Terraform code.
	Files string
	// Mask returns a plan as it may be stored.
	Mask func(Planned) Planned
}
