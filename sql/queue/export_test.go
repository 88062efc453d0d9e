package queue

import (
	"context"
	"time"
)

// ID is the name of a replica.
func (r *Replica) ID() string { return r.id }

// Beat sends one heartbeat.
func (r *Replica) Beat(ctx context.Context) error { return r.once(ctx) }

// BeatAfter sends one heartbeat, as a process whose last one was at said.
func (r *Replica) BeatAfter(ctx context.Context, said time.Time) { r.beat(ctx, said) }
