package commenting

import (
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
)

// Unsupported is a recording.Answer that says what to do instead of a server's command.
func Unsupported(_ engine.Change, cmd command.Command) (string, func() error) {
	switch cmd.Verb {
	case command.Plan:
		return "To plan again, push a commit or re-run the plan job.\n", nil
	case command.Apply:
		return "No apply was started. A pull request applies once it is merged and green, where apply on merge is enabled. To retry an apply, re-run its job.\n", nil
	case command.Cancel:
		return "To stop a plan or an apply, cancel its job.\n", nil
	}
	return "This repository runs chant without a server. Comments can approve (copy the line from the note), revoke, and retry an apply. The job's log has the details of a run.\n", nil
}

// Retrying returns the answers about an unapplied green commit. It calls retry for `chant apply`.
func Retrying(retry func()) recording.Answer {
	return func(change engine.Change, cmd command.Command) (string, func() error) {
		if cmd.Verb != command.Apply {
			return Unsupported(change, cmd)
		}
		return "The apply will run again, if apply on merge is enabled.\n", func() error { retry(); return nil }
	}
}
