package terraform

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// promptFile declares a variable without a value while a lock is being taken. The answer "exit" is not a
// valid list, so the plan that asks for it ends before it runs anything.
const (
	promptVariable = "chant_hold"
	promptFile     = promptVariable + ".tf"
	promptText     = "variable \"" + promptVariable + "\" {\n  type = list(string)\n}\n"
)

// holdsByPrompt reports whether the console may take no lock, as in Terraform 1.15. It is known to in 1.11.
func (w *workdir) holdsByPrompt() bool { return w.since("terraform", 12) }

// holdCall prepares a command that takes the state's lock and then waits for input: a console, or a plan that
// asks for a variable.
func (w *workdir) holdCall() ([]string, error) {
	if w.holdsByPrompt() {
		args := slices.Concat([]string{"plan", "-no-color", "-input=true", "-lock=true", "-refresh=false"}, w.earlyVars, w.placeholders())
		return args, replaceFile(w.tree, filepath.Join(w.rel, promptFile), []byte(promptText))
	}
	args := []string{"console", "-no-color"}
	path, err := w.localState()
	if path != "" { // otherwise it locks terraform.tfstate in its directory, wherever the state is
		args = append(args, "-state="+path)
	}
	return args, err
}

// placeholders gives every other variable a value, so that the plan asks only once. Terraform can fail to read its
// input for a prompt that directly follows another, and would then hold the lock forever.
func (w *workdir) placeholders() (flags []string) {
	for _, name := range slices.Sorted(maps.Keys(w.config.Variables)) {
		if name != promptVariable && !slices.Contains(w.config.Const, name) { // the others are never evaluated
			flags = append(flags, "-var="+name+"=null")
		}
	}
	return flags
}

// holdFiller is input that the command reads without ending.
func (w *workdir) holdFiller() string {
	if w.holdsByPrompt() {
		return " "
	}
	return "\n"
}

// sayExit answers the command's prompt. It waits while the pipe is full.
func sayExit(pipe *os.File) {
	for {
		if _, err := pipe.WriteString("exit\n"); !errors.Is(err, syscall.EAGAIN) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
