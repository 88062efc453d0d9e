package cli

import "github.com/chant-bot/chant/app/internal/install/completion"

// PrintCompletion prints the completion script of a shell.
func PrintCompletion(h *Host, shell string) error {
	script, err := completion.Script(shell)
	if err != nil {
		return err
	}
	_, err = h.Stdout.Write(script)
	return err
}
