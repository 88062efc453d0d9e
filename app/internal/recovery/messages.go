package recovery

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// notRecovered is what people are told of a group whose journal is here and can't be ended
// now. Most of what keeps it from that passes or can be mended, so it is tried again.
func (e *recoverer) notRecovered(memo Memo, mark, why, journal string) error {
	text := fmt.Sprintf("the apply of %s at commit %s did not end, and its members can't be given their states: %s. Its journal is %s", memo.Plan, project.Short(memo.Commit), why, journal)
	if mark == "" {
		return failure.Refusef("%s", text)
	}
	return failure.Refusef("%s; mend that and run it again. %s", text, e.unlockAdvice("that can't be mended", mark))
}

// lockedElsewhere is what people are told of a mark whose journal is not here.
func (e *recoverer) lockedElsewhere(o record.OpenGroup) error {
	again := "Start chant there again"
	if e.Reopen != nil {
		again = "Run chant components pr-env for this pull request there again, to apply or with --destroy"
	}
	return failure.Refusef("%s is neither planned nor applied in %s: an apply of it at commit %s%s, begun %s on %s, is not seen to have ended, and what it made is in no state. "+
		"Its journal is %s of that machine. %s, on the same files, and it ends by itself. %s",
		o, e.in.Env.Name, project.Short(o.Commit), inRun(o.Run), o.StartedAt, o.Machine, o.Journal, again, e.unlockAdvice("the machine or those files are gone for good", o.ID))
}

// unlockAdvice is how people go on where nothing can end a group any more.
func (e *recoverer) unlockAdvice(lost, mark string) string {
	return fmt.Sprintf("If %s, %s, and then %s", lost, e.manualRepair(), unlockLine(mark))
}

// manualRepair is what is to be done where what was made is in no state. A pull request's
// environment takes nothing over: what exists is not imported into it, but deleted.
func (e *recoverer) manualRepair() string {
	if e.Reopen != nil {
		return "nothing else ends it: delete by hand what it made, since no state names that and --destroy does not find it"
	}
	return "compare the state of each of these roots with what exists, import what is missing"
}

func unlockLine(mark string) string {
	return fmt.Sprintf("have an administrator comment: chant unlock %s (or whoever may write the ledger run that in a checkout)", mark)
}

func inRun(token string) string {
	if token == "" {
		return ""
	}
	return ", run " + project.Short(token)
}

// storedElsewhere is what people are told of such a mark where the file is not.
func (e *recoverer) storedElsewhere(o record.OpenGroup) error {
	return failure.Refusef("%s is neither planned nor applied in %s: the backend did not take its state after an apply at commit %s, %s on %s, and what that made is in no state. "+
		"The state is kept in %s of that machine. Push that file by hand (state push), and then run chant on that machine again, or %s. "+
		"If the machine or that file is gone for good, do this first: %s",
		o, e.in.Env.Name, project.Short(o.Commit), o.StartedAt, o.Machine, o.Journal, unlockLine(o.ID), e.manualRepair())
}
