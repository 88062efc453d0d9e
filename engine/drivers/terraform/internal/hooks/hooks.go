// Package hooks runs a root's beforeInit commands, and hashes the configuration that they write so that an
// approval covers it.
package hooks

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// Run runs the root's hooks, and returns a hash of the configuration that they wrote. If saved is a plan to
// apply, it fails unless the plan had the same hash.
func Run(ctx context.Context, tf *sandbox.Runner, saved engine.Planned, unit bool, sink engine.Sink) ([]plans.Download, error) {
	h := hookRunner{tf}
	root := tf.Target.Root
	if !root.Hooks.Any() {
		return nil, nil
	}
	before, err := h.configuration(unit)
	if err := cmp.Or(err, tf.FixPath(ctx)); err != nil {
		return nil, err
	}
	var log strings.Builder
	failed := h.runHookCommands(ctx, &log)
	after, err := h.configuration(unit)
	written, unreadable := h.writtenSince(before, after)
	// The output is logged only now, so that the secrets which the hooks decrypted can be masked.
	secrets := slices.Concat(tf.Secrets.MaskedValues(), secrets.Maskable(after.root.Secrets), secrets.Maskable(written.values))
	tf.Secrets.Log(sink, exec.Mask(log.String(), secrets))
	if _, exited := errors.AsType[*exec.ExitError](failed); failed != nil && !exited {
		return nil, failed
	}
	if failed == nil && before.root.Backend != "" && before.root.BackendText != after.root.BackendText {
		// The order of roots, and the checks that two roots share no state, rely on the committed backend block.
		failed = fmt.Errorf(`%s changed the committed backend; set its values with "backendConfig", or remove the block and let the hook write all of it`, layout.HooksField)
	}
	if err := cmp.Or(failed, err, unreadable); err != nil {
		text := tf.WithoutPaths(exec.Mask(err.Error(), secrets))
		if tf.WasDeniedStates(text) {
			text = report.WithAdvice(text, sandbox.StatesAreReadOnly)
		}
		for _, advice := range tfoutput.AdviceFor(text) {
			text = report.WithAdvice(text, advice)
		}
		return nil, engine.Tell(fmt.Errorf("%s:%d: root %s: %s", root.File, root.Line, root.Name, text))
	}
	// Return a hash even without files, so that a hook which stops writing them needs a new approval too.
	generated := plans.Download{Name: layout.HooksField, Content: plans.HashPrefix + hashText(fmt.Sprintf("%q", written.files)), Pinned: len(written.files) == 0}
	asPlanned := saved.Evidence != nil && slices.Contains(saved.Evidence.Downloads, generated)
	if saved.File != "" && !asPlanned {
		return nil, engine.Tell(fmt.Errorf("%s:%d: root %s: %s wrote other configuration for the apply than for the plan, so nothing was applied; make it write the same in every run and with both sets of credentials, and plan again", root.File, root.Line, root.Name, layout.HooksField))
	}
	if names := slices.Sorted(maps.Keys(written.files)); len(names) > 0 {
		if len(names) > 5 {
			names = append(names[:5], fmt.Sprintf("and %d more", len(names)-5))
		}
		tf.Warnings = append(tf.Warnings, sandbox.Warning{Text: "Configuration from hooks: " + strings.Join(names, ", ") + ". Other content before the apply needs a new approval."})
	}
	return []plans.Download{generated}, tf.CheckVarFiles()
}

// HooksRunAlone is why a root with hooks joins no group.
const HooksRunAlone = "it has hooks, which could change the files of the other members"

// hookRunner runs the hooks of one root.
type hookRunner struct{ tf *sandbox.Runner }

// runHookCommands runs the beforeInit commands until one fails. Its error and log may hold decrypted values.
func (h hookRunner) runHookCommands(ctx context.Context, log *strings.Builder) error {
	for i, script := range h.tf.Target.Root.Hooks.BeforeInit {
		name := fmt.Sprintf("%s[%d]", layout.HooksField, i)
		log.WriteString("chant: running " + name + "\n")
		res, err := h.tf.Run(ctx, sandbox.Call{Args: []string{"/bin/sh", "-ec", script}, Hook: name, Env: h.hookEnv(), Sink: func(line string) { log.WriteString(line + "\n") }})
		if err := cmp.Or(err, res.Err(name)); err != nil {
			return err
		}
	}
	return nil
}

// hookEnv returns the variables of a hook. None may differ between a pull request's plan and the apply.
func (h hookRunner) hookEnv() []string {
	return []string{"WORKSPACE=" + cmp.Or(h.tf.Target.Root.Workspace, "default"), "DIR=" + filepath.Join(h.tf.Top(), h.tf.Rel), "REPO_REL_DIR=" + h.tf.Rel}
}
