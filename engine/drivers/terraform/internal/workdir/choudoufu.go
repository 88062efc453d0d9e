package workdir

import (
	"fmt"
	"regexp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

var liveRefusal = regexp.MustCompile(`approved plan (no longer matches the live system|belongs to a different estate)`)

// targetMoved reports whether choudoufu refused the saved plan as stale. Nothing was changed then.
func (w *Workdir) targetMoved(res exec.Result) bool {
	refused := liveRefusal.Match(res.Stderr) || liveRefusal.Match(res.Stdout)
	return w.TF.IsStateless() && res.ExitCode == 3 && refused
}

// checkLive enforces the root settings that only choudoufu has.
func (w *Workdir) checkLive(part changeset.Part) error {
	root := w.TF.Target.Root
	if root.Estate != "" && root.Estate != w.TF.RootConfig.Estate {
		return engine.Tell(fmt.Errorf("%s:%d: the files of root %s do not name its estate; write estate = %q in estate.chdf.hcl", root.File, root.Line, root.Name, root.Estate))
	}
	for _, e := range part.Entries {
		deletes := e.Action == changeset.Delete || e.Action == changeset.Replace
		if deletes && root.Delete == "never" {
			return engine.Tell(fmt.Errorf(`%s:%d: the plan would %s %s, and root %s has "delete": "never"; change the code or the setting`, root.File, root.Line, e.Action, e.Address, root.Name))
		}
	}
	if root.Delete == "gated" {
		w.TF.Warnings = append(w.TF.Warnings, sandbox.Warning{Text: `"delete": "gated" adds no gate. Deletes need the same approval as other changes.`})
	}
	return nil
}
