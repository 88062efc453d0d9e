package stagetest

import (
	"context"
	"sync/atomic"
)

// Accepted is a ledger.Accepted in memory.
type Accepted struct{ commit atomic.Pointer[string] }

// Load implements ledger.Accepted.
func (a *Accepted) Load(context.Context) (commit string, known bool, _ error) {
	if stored := a.commit.Load(); stored != nil {
		return *stored, true, nil
	}
	return "", false, nil
}

// Start implements ledger.Accepted.
func (a *Accepted) Start(_ context.Context, commit string) error {
	a.commit.CompareAndSwap(nil, &commit)
	return nil
}
