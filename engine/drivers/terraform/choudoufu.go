package terraform

import (
	"fmt"
	"regexp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// live reports whether choudoufu runs the root without a state, from tags on its resources.
func (r *runner) live() bool { return r.planner == "choudoufu" && r.config.Estate != "" }

var liveRefusal = regexp.MustCompile(`approved plan (no longer matches the live system|belongs to a different estate)`)

// targetMoved recognises choudoufu's refusal of a saved plan, which changes nothing.
func (w *workdir) targetMoved(res exec.Result) bool {
	return w.tf.live() && res.ExitCode == 3 && (liveRefusal.Match(res.Stderr) || liveRefusal.Match(res.Stdout))
}

// checkLive enforces the root settings that only choudoufu has.
func (w *workdir) checkLive(part changeset.Part) error {
	root := w.tf.target.Root
	if root.Estate != "" && root.Estate != w.tf.config.Estate {
		return engine.Tell(fmt.Errorf("%s:%d: the files of root %s do not name its estate; write estate = %q in estate.chdf.hcl", root.File, root.Line, root.Name, root.Estate))
	}
	for _, e := range part.Entries {
		if root.Delete == "never" && (e.Action == changeset.Delete || e.Action == changeset.Replace) {
			return engine.Tell(fmt.Errorf(`%s:%d: the plan would %s %s, and root %s has "delete": "never"; change the code or the setting`, root.File, root.Line, e.Action, e.Address, root.Name))
		}
	}
	if root.Delete == "gated" {
		w.tf.warnings = append(w.tf.warnings, warning{text: `"delete": "gated" adds no gate. Deletes need the same approval as other changes.`})
	}
	return nil
}
