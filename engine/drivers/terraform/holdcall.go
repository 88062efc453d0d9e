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
func (l locker) holdsByPrompt() bool { return l.tf.since("terraform", 12) }

// holdCall prepares a command that takes the state's lock and then waits for input: a console, or a plan that
// asks for a variable.
func (l locker) holdCall() ([]string, error) {
	if l.holdsByPrompt() {
		args := slices.Concat([]string{"plan", "-no-color", "-input=true", "-lock=true", "-refresh=false"}, l.tf.earlyVars, l.placeholders())
		return args, replaceFile(l.tf.tree, filepath.Join(l.tf.rel, promptFile), []byte(promptText))
	}
	args := []string{"console", "-no-color"}
	path, err := l.backend.localState()
	if path != "" { // otherwise it locks terraform.tfstate in its directory, wherever the state is
		args = append(args, "-state="+path)
	}
	return args, err
}

// placeholders gives every other variable a value, so that the plan asks only once. Terraform can fail to read its
// input for a prompt that directly follows another, and would then hold the lock forever.
func (l locker) placeholders() (flags []string) {
	for _, name := range slices.Sorted(maps.Keys(l.tf.config.Variables)) {
		if name != promptVariable && !slices.Contains(l.tf.config.Const, name) { // the others are never evaluated
			flags = append(flags, "-var="+name+"=null")
		}
	}
	return flags
}

// holdFiller is input that the command reads without ending.
func (l locker) holdFiller() string {
	if l.holdsByPrompt() {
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
