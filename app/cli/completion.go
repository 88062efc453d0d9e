package cli

// PrintCompletion prints the completion script of a shell.
func PrintCompletion(h *Host, shell string) error {
	script, err := completionScript(shell)
	if err != nil {
		return err
	}
	_, err = h.Stdout.Write(script)
	return err
}
