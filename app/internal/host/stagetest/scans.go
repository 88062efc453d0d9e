package stagetest

import (
	"context"
	"sync"

	"github.com/chant-bot/chant/engine/central"
)

// Scans stores the scan of a ledger in memory, in place of the server's database.
type Scans struct {
	mu   sync.Mutex
	scan *central.Scan
}

// Load implements repository.Scans.
func (s *Scans) Load(context.Context) (*central.Scan, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.scan, nil
}

// Start implements repository.Scans.
func (s *Scans) Start(ctx context.Context, tip string) error {
	return s.Save(ctx, central.Scan{Accepted: tip, Tip: tip})
}

// Save implements repository.Scans.
func (s *Scans) Save(_ context.Context, scan central.Scan) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scan = &scan
	return nil
}
