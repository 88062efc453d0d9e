package auditing

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// Freeze is a person's freeze or unfreeze of an environment.
type Freeze struct {
	Env     string `json:"env"`
	Project string `json:"member,omitempty"`
	record.FreezeAct
}

// listFreezes lists the environment's freezes and unfreezes. It reads every version of their ledger file, because each
// version keeps only the newest.
func (e *environment) listFreezes(ctx context.Context) error {
	path := record.HoldsPath(e.prefix, e.name)
	if _, found, err := e.snap.Read(path); err != nil || !found {
		return err
	}
	commits, err := e.client.Clone.Changing(ctx, e.snap.Tip(), path)
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for _, c := range slices.Backward(commits) {
		data, _, err := e.client.Clone.ReadFile(ctx, c.SHA, path)
		if err != nil {
			return err
		}
		holds, err := record.ParseHolds(data)
		if err != nil {
			e.gap("", codeUnreadable, path+" at "+c.SHA+": "+err.Error())
		}
		for _, act := range holds.Acts {
			act.KeepsRoots = false // this field can differ between copies of one act
			if key := fmt.Sprint(act); !seen[key] {
				seen[key], e.report.Freezes = true, append(e.report.Freezes, Freeze{Env: e.name, Project: e.projectName, FreezeAct: act})
			}
		}
	}
	return nil
}
