package guards

import (
	"context"
	"fmt"
	"os"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// unpushedStates records locks for single roots whose state could not be pushed.
type unpushedStates struct {
	StateLocks

	commit string
}

// UnpushedStates locks the roots whose states the driver could not push during an apply of commit.
func (at StateLocks) UnpushedStates(commit string) engine.UnpushedStates {
	return unpushedStates{at, commit}
}

// Keep implements engine.UnpushedStates.
func (k unpushedStates) Keep(ctx context.Context, s engine.UnpushedState) error {
	machine, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("naming this machine: %w", err)
	}
	err = k.Update(ctx, "State is in no backend", func(lockRecord *record.Groups) bool {
		return !lockRecord.WasReleased(s.ID) && lockRecord.Begin(record.OpenGroup{
			ID: s.ID, Group: s.Member, Members: []string{s.Member}, Commit: k.commit,
			Machine: machine, Journal: s.File, StartedAt: gate.Timestamp(k.st.Now()), Kept: true,
		})
	})
	if err != nil {
		return fmt.Errorf("recording the unpushed state of %s in the ledger: %w", s.Member, err)
	}
	return nil
}

// Void implements engine.UnpushedStates.
func (k unpushedStates) Void(ctx context.Context, id string) (bool, error) {
	lockRecord, err := k.Read(ctx)
	return lockRecord.WasReleased(id), err
}

// Stored implements engine.UnpushedStates.
func (k unpushedStates) Stored(ctx context.Context, id string) error {
	err := k.Update(ctx, "State is stored", func(lockRecord *record.Groups) bool { return lockRecord.End(id) })
	if err != nil {
		return fmt.Errorf("recording a pushed state in the ledger: %w", err)
	}
	return nil
}
