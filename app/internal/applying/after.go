package applying

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// afterStop returns why merges wait for the environment that applies them first, or the zero Stop.
func afterStop(snap *ledger.Snapshot, t Target, merges []string, now time.Time) (record.Stop, error) {
	env := t.Policy.Env
	if env.After == "" {
		return record.Stop{}, nil
	}
	stop := record.Stop{Cause: record.After, By: env.After, Merges: merges}
	var last time.Time
	for _, commit := range slices.Backward(merges) {
		m, err := repository.ReadMerge(snap, t.Prefix, env.After, commit)
		if err != nil {
			return stop, err
		}
		if m != nil && m.Status == string(report.Nothing) && len(m.Changed) == 0 {
			continue
		}
		applied, err := repository.FirstWith(snap, t.Prefix, env.After, t.line, commit)
		if err != nil || applied == nil {
			return stop, err
		}
		if at, _ := time.Parse(time.RFC3339Nano, applied.Timestamp); at.After(last) { // checked when it was parsed
			last = at
		}
	}
	if stop.Until = last.Add(env.Wait); env.Wait > 0 && now.Before(stop.Until) {
		return stop, nil
	}
	return record.Stop{}, nil
}
