package statelock

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
)

// promptFile declares a variable without a value while a lock is being taken. The answer "exit" is not a
// valid list, so the plan that asks for it ends before it runs anything.
const (
	promptVariable = "chant_hold"
	promptFile     = promptVariable + ".tf"
	promptText     = "variable \"" + promptVariable + "\" {\n  type = list(string)\n}\n"
)

// holdsByPrompt reports whether a plan must hold the lock. terraform console takes the lock in version 1.11, but
// not in 1.15.
func (l Locker) holdsByPrompt() bool { return l.TF.IsAtLeast("terraform", 12) }

// holdCall prepares a command that takes the state's lock and then waits for input: a console, or a plan that
// asks for a variable.
func (l Locker) holdCall() ([]string, error) {
	if l.holdsByPrompt() {
		args := slices.Concat([]string{"plan", "-no-color", "-input=true", "-lock=true", "-refresh=false"}, l.TF.EarlyVars, l.placeholders())
		return args, safefile.Replace(l.TF.Tree, filepath.Join(l.TF.Rel, promptFile), []byte(promptText))
	}
	args := []string{"console", "-no-color"}
	path, err := l.Backend.LocalState()
	if path != "" { // without -state, console locks ./terraform.tfstate wherever the real state is
		args = append(args, "-state="+path)
	}
	return args, err
}

// placeholders gives every other variable a value, so that the plan asks only once. Terraform can fail to read its
// input for a prompt that directly follows another, and would then hold the lock forever.
func (l Locker) placeholders() (flags []string) {
	for _, name := range slices.Sorted(maps.Keys(l.TF.RootConfig.Variables)) {
		if name != promptVariable && !slices.Contains(l.TF.RootConfig.Const, name) { // the plan ends before it evaluates these
			flags = append(flags, "-var="+name+"=null")
		}
	}
	return flags
}

// holdFiller returns input that the command reads without exiting.
func (l Locker) holdFiller() string {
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
