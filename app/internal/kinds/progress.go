package kinds

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

func writesFile(p engine.Planned) string { return filepath.Join(p.Target.RunDir, "writes.jsonl") }

// BeginWrite records that a driver is about to change a resource, and that its earlier writes have succeeded.
// After an error, the driver must not start the write, because Recover would say that it had not.
func BeginWrite(p engine.Planned, address string) error {
	f, err := os.OpenFile(writesFile(p), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(address), f.Sync(), f.Close())
}

// lostProgress returns what BeginWrite has recorded of an apply whose process was lost.
func lostProgress(p engine.Planned) (progress run.Progress) {
	data, _ := os.ReadFile(writesFile(p)) // without it, every outcome is unknown
	var address, previous string
	for lines := json.NewDecoder(bytes.NewReader(data)); lines.Decode(&address) == nil; previous = address {
		if previous != "" {
			progress.End(previous, record.OutcomeApplied)
		}
		progress.End(address, record.OutcomeUnknown)
		progress.Rest = record.OutcomeNotStarted
	}
	return progress
}
