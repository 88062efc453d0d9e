package kinds

// This file stores a driver's plan in the run directory and applies it at most once.

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
)

// SavePlan stores plan as JSON and sets p.File and p.Hash, unless the target is PlanOnly.
func SavePlan[T any](p *engine.Planned, plan T) error {
	if p.Target.PlanOnly {
		return nil
	}
	data, err := json.Marshal(plan)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(p.Target.RunDir, 0o711); err != nil { //nolint:gosec // sandbox users must pass through its parents
		return err
	}
	p.File, p.Hash = filepath.Join(p.Target.RunDir, "plan.json"), hash(data)
	return os.WriteFile(p.File, data, 0o600)
}

func hash(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// LoadPlan is ReadPlan for a plan that is about to be applied. It refuses one whose apply has started.
func LoadPlan[T any](p engine.Planned) (plan T, err error) {
	if _, err := os.Stat(journal(p)); err == nil {
		return plan, errStarted(p)
	}
	return ReadPlan[T](p)
}

// ReadPlan returns a saved plan. It refuses one that was modified.
func ReadPlan[T any](p engine.Planned) (plan T, err error) {
	data, err := os.ReadFile(p.File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return plan, err
	}
	if hash(data) != p.Hash {
		return plan, engine.Tell(fmt.Errorf("the saved plan of %s is missing or was modified; plan again", p.Target.Member))
	}
	err = json.Unmarshal(data, &plan)
	return plan, err
}

func journal(p engine.Planned) string { return filepath.Join(p.Target.RunDir, "outcome.json") }

func errStarted(p engine.Planned) error {
	return engine.Tell(fmt.Errorf("an apply of this plan of %s has already started; plan again", p.Target.Member))
}

// ApplyPlan asks Target.Ready, records the start, calls apply and records its outcome.
func ApplyPlan(p engine.Planned, apply func() engine.Outcome) (engine.Outcome, error) {
	if p.Target.Ready != nil {
		if err := p.Target.Ready(); err != nil {
			return engine.Outcome{}, err
		}
	}
	f, err := os.OpenFile(journal(p), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return engine.Outcome{}, errStarted(p)
	}
	if err != nil {
		return engine.Outcome{}, err
	}
	defer func() { _ = f.Close() }()
	if err := f.Sync(); err != nil {
		return engine.Outcome{}, err
	}
	out := apply()
	// If this write is lost, Recover reports an unknown outcome, which is safe.
	out.Fault = errors.Join(out.Fault, json.NewEncoder(f).Encode(out)) //nolint:musttag // only Recover reads it
	return out, nil
}

// RecoverApply returns what Apply recorded. The outcome is Unknown if only the start was recorded, or if the
// plan is not on this machine.
func RecoverApply(p engine.Planned) (out engine.Outcome, found bool, err error) {
	data, err := os.ReadFile(journal(p))
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(p.File); p.File != "" && errors.Is(err, fs.ErrNotExist) {
			return engine.Outcome{Unknown: true, Error: "the files of the apply of " + p.Target.Member + " are not on this machine, so its outcome is unknown"}, true, nil
		}
		return out, false, nil
	}
	if err != nil {
		return out, false, err
	}
	if !json.Valid(data) {
		return engine.Outcome{Unknown: true, Error: "the apply of " + p.Target.Member + " was interrupted and may be incomplete; plan again", Progress: lostProgress(p)}, true, nil
	}
	err = json.Unmarshal(data, &out) //nolint:musttag // only Apply writes it
	return out, true, err
}
