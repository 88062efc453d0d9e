package terraform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// HooksRunAlone is why a root with hooks joins no group.
const HooksRunAlone = "it has hooks, which could change the files of the other members"

// hooksField also names the hooks' configuration among a plan's downloads.
const hooksField = "hooks.beforeInit"

// hookRunner runs the hooks of one root.
type hookRunner struct{ tf *runner }

// runHooks runs the root's hooks and identifies the configuration that they wrote. If saved is
// a plan to apply, that must be the configuration which it was made from.
func runHooks(ctx context.Context, tf *runner, saved engine.Planned, unit bool, sink engine.Sink) ([]plans.Download, error) {
	h := hookRunner{tf}
	root := tf.target.Root
	if !root.Hooks.Any() {
		return nil, nil
	}
	before, err := h.configuration(unit)
	if err := cmp.Or(err, tf.fixPath(ctx)); err != nil {
		return nil, err
	}
	var log strings.Builder
	failed := h.runHookCommands(ctx, &log)
	after, err := h.configuration(unit)
	written, unreadable := h.writtenSince(before, after)
	// The output waited for the secrets that the hooks may have decrypted.
	secrets := slices.Concat(tf.secrets.maskedValues(), maskable(after.root.Secrets), maskable(written.values))
	tf.secrets.log(sink, exec.Mask(log.String(), secrets))
	if _, exited := errors.AsType[*exec.ExitError](failed); failed != nil && !exited {
		return nil, failed
	}
	if failed == nil && before.root.Backend != "" && before.root.BackendText != after.root.BackendText {
		// Ordering and the checks for shared states rely on the committed block.
		failed = fmt.Errorf(`%s changed the committed backend; set its values with "backendConfig", or remove the block and let the hook write all of it`, hooksField)
	}
	if err := cmp.Or(failed, err, unreadable); err != nil {
		text := tf.withoutPaths(exec.Mask(err.Error(), secrets))
		if tf.wasDeniedStates(text) {
			text = report.WithAdvice(text, statesAreReadOnly)
		}
		for _, advice := range adviceFor(text) {
			text = report.WithAdvice(text, advice)
		}
		return nil, engine.Tell(fmt.Errorf("%s:%d: root %s: %s", root.File, root.Line, root.Name, text))
	}
	// It is listed even without files, so that configuration which disappears is a difference too.
	generated := plans.Download{Name: hooksField, Content: plans.HashPrefix + hashText(fmt.Sprintf("%q", written.files)), Pinned: len(written.files) == 0}
	if saved.File != "" && (saved.Evidence == nil || !slices.Contains(saved.Evidence.Downloads, generated)) {
		return nil, engine.Tell(fmt.Errorf("%s:%d: root %s: %s wrote other configuration for the apply than for the plan, so nothing was applied; make it write the same in every run and with both sets of credentials, and plan again", root.File, root.Line, root.Name, hooksField))
	}
	if names := slices.Sorted(maps.Keys(written.files)); len(names) > 0 {
		if len(names) > 5 {
			names = append(names[:5], fmt.Sprintf("and %d more", len(names)-5))
		}
		tf.warnings = append(tf.warnings, warning{text: "Configuration from hooks: " + strings.Join(names, ", ") + ". Other content before the apply needs a new approval."})
	}
	return []plans.Download{generated}, tf.checkVarFiles()
}

// runHookCommands stops at the first failure. Its error and log may hold decrypted values.
func (h hookRunner) runHookCommands(ctx context.Context, log *strings.Builder) error {
	for i, script := range h.tf.target.Root.Hooks.BeforeInit {
		name := fmt.Sprintf("%s[%d]", hooksField, i)
		log.WriteString("chant: running " + name + "\n")
		res, err := h.tf.run(ctx, call{args: []string{"/bin/sh", "-ec", script}, hook: name, env: h.hookEnv(), sink: func(line string) { log.WriteString(line + "\n") }})
		if err := cmp.Or(err, res.Err(name)); err != nil {
			return err
		}
	}
	return nil
}

// hookEnv has nothing that differs between a pull request's plan and the apply.
func (h hookRunner) hookEnv() []string {
	return []string{"WORKSPACE=" + cmp.Or(h.tf.target.Root.Workspace, "default"), "DIR=" + filepath.Join(h.tf.top(), h.tf.rel), "REPO_REL_DIR=" + h.tf.rel}
}

func maskable(values []string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return len(strings.TrimSpace(v)) < minTextSecret })
}
