package terraform

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// promptFile declares a variable without a value while a lock is being taken. The answer "exit" is not a
// valid list, so the plan that asks for it ends before it runs anything.
const (
	promptFile = "chant_hold.tf"
	promptText = "variable \"chant_hold\" {\n  type = list(string)\n}\n"
)

// holdsByPrompt reports whether the console may take no lock, as in Terraform 1.15. It is known to in 1.11.
func (w *workdir) holdsByPrompt() bool { return w.since("terraform", 12) }

// holdCall prepares a command that takes the state's lock and then waits for input: a console, or a plan that
// asks for a variable.
func (w *workdir) holdCall() ([]string, error) {
	if w.holdsByPrompt() {
		args := append([]string{"plan", "-no-color", "-input=true", "-lock=true", "-refresh=false"}, w.earlyVars...)
		return args, replaceFile(w.tree, filepath.Join(w.rel, promptFile), []byte(promptText))
	}
	args := []string{"console", "-no-color"}
	path, err := w.localState()
	if path != "" { // otherwise it locks terraform.tfstate in its directory, wherever the state is
		args = append(args, "-state="+path)
	}
	return args, err
}

// holdFiller is input that the command reads without ending.
func (w *workdir) holdFiller() string {
	if w.holdsByPrompt() {
		return " "
	}
	return "\n"
}

// sayExit answers until the pipe is closed at either end. A plan asks for every variable without a value,
// and drops what it has read ahead after each.
func sayExit(pipe *os.File) {
	for {
		if _, err := pipe.WriteString("exit\n"); err != nil && !errors.Is(err, syscall.EAGAIN) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
