package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/report"
)

// readOnly is the system's error for a write outside the root's own directories.
const readOnly = "read-only file system"

// StatesAreReadOnly is advice for an error that WasDeniedStates recognises.
const StatesAreReadOnly = "Plans and hooks can only read the directories of writablePaths and --writable. " +
	"Write to $TMPDIR or the root's directory, or move the write to a resource or a command step."

// WasDeniedStates reports whether an error is about a write to Config.Writable that the sandbox refused.
func (r *Runner) WasDeniedStates(text string) bool {
	denied := tfoutput.Contains(text, readOnly) || tfoutput.Contains(text, "permission denied")
	named := slices.ContainsFunc(r.Config.Writable, func(dir string) bool { return strings.Contains(text, dir) })
	return denied && named && !r.WritesStates
}

// Failure returns the error to show for a failed command. It masks secrets, removes this machine's paths and
// adds advice.
func (r *Runner) Failure(c Call, res exec.Result) error {
	res.Stderr = []byte(r.Secrets.Mask(string(tfoutput.WithoutState(res.Stderr))))
	if r.name(c) == r.Planner+" init" {
		res.Stderr = r.withCheckoutPaths(res.Stderr)
	}
	err := res.Err(r.name(c))
	// Without "Lock Info", the backend refused the lock for another reason, such as a missing permission.
	if text := err.Error(); tfoutput.Contains(text, "acquiring the state lock") && tfoutput.Contains(text, "lock info:") {
		err = fmt.Errorf("its state is locked by another process, so this run did not start; try again later. An interrupted apply can leave its lock: release that with the comment `%s` or with %s force-unlock: %w", UnlockComment(r.Target, tfoutput.LockIDIn(text)), r.Planner, err)
	}
	err = fmt.Errorf("root %s: %w", r.Target.Root.Name, err)
	text := r.explainHCP(r.WithoutPaths(err.Error()))
	if r.WasDeniedStates(text) {
		text = report.WithAdvice(text, StatesAreReadOnly)
	} else if r.Target.Base != "" && tfoutput.Contains(text, readOnly) {
		text = report.WithAdvice(text, fmt.Sprintf(`In the checkout, code of root %s may write below %s only: its own directory and those of the local modules it calls. To write elsewhere, name that path with "../" in its configuration.`, r.Target.Root.Name, strings.Join(r.Target.Own, ", ")))
	}
	if res.ExitCode == tfoutput.KilledCode+int(syscall.SIGKILL) {
		text = report.WithAdvice(text, tfoutput.IfKilled)
	}
	if advice, applies := tfoutput.SocketAdvice(text, r.fixed.tmp()); applies {
		text = report.WithAdvice(text, advice)
	}
	for _, advice := range tfoutput.AdviceFor(text) {
		text = report.WithAdvice(text, advice)
	}
	if text != err.Error() {
		err = errors.New(text)
	}
	return engine.Tell(err)
}

// WithoutPaths makes the paths in a message relative, so that it does not show where the run's directories are.
func (r *Runner) WithoutPaths(text string) string {
	if r.IsUnit() {
		text = r.Wrapper.WithoutCache(text)
	}
	for _, dir := range []string{r.Target.Worktree, r.Scratch, r.Target.RunDir} {
		if dir != "" {
			text = strings.ReplaceAll(strings.ReplaceAll(text, dir+string(filepath.Separator), ""), dir, ".")
		}
	}
	return text
}

// UnlockComment returns the pull request comment that releases a root's state lock.
func UnlockComment(t engine.Target, id string) string {
	line := fmt.Sprintf("chant unlock %s %s --lock-id %s", cmp.Or(t.Env, "ENV"), t.Root.Name, cmp.Or(id, "ID"))
	if t.Project != "" {
		line += " --member " + t.Project
	}
	return line
}

// remoteRunErrors are the errors that only a workspace with remote or agent execution gives.
var remoteRunErrors = []string{
	"custom parallelism values are currently not supported",
	"saving a generated plan is currently not supported",
	"saved plans not allowed for workspaces with a vcs connection",
	"insufficient rights to generate a plan",
}

// explainHCP rewrites the failures of a root whose state is in HCP Terraform or Terraform Enterprise.
func (r *Runner) explainHCP(text string) string {
	switch {
	case r.RootConfig.Backend != "cloud" && r.RootConfig.Backend != "remote":
	case slices.ContainsFunc(remoteRunErrors, func(phrase string) bool { return tfoutput.Contains(text, phrase) }):
		return report.WithAdvice(fmt.Sprintf("root %s: its workspace uses remote execution, which chant does not support; no run was started", r.Target.Root.Name),
			"Set the workspace's execution mode to Local, and move its variables to the repository and the credentials. See docs/guides/hcp-terraform.md.")
	case tfoutput.Contains(text, "error creating workspace"):
		return report.WithAdvice(text, "Create the workspace with the execution mode Local, and plan again.")
	case tfoutput.Contains(text, tfoutput.MissingSelection), tfoutput.Contains(text, "no existing workspaces"):
		return report.WithAdvice(text, `Set the root's "workspace" to one that exists and matches the tags or prefix in its configuration.`)
	}
	return text
}
