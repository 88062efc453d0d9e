package recovery

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// notRecovered is the message for a local journal whose recovery failed and will be retried.
func (e *recoverer) notRecovered(memo Memo, lockID, why, journal string) error {
	text := fmt.Sprintf("the apply of %s at commit %s was interrupted, and its states can't be recovered: %s", memo.Plan, project.Short(memo.Commit), why)
	if lockID == "" {
		return refusal(text, "Its journal is "+journal)
	}
	return refusal(text, fmt.Sprintf("Its journal is %s; fix the error and run it again. %s", journal, e.unlockAdvice("that can't be fixed", lockID)))
}

func refusal(text, advice string) error {
	return repository.Refusef("%s", report.WithAdvice(text, advice+"."))
}

// lockedElsewhere is the message for a lock whose journal is on another machine.
func (e *recoverer) lockedElsewhere(o record.OpenGroup) error {
	again := "Start chant there again"
	if e.Reopen != nil {
		again = "Run chant components pr-env for this pull request there again, to apply or with --destroy"
	}
	return refusal(
		fmt.Sprintf("%s is neither planned nor applied in %s: its apply at commit %s%s, started %s on %s, has not finished, so its state may lack new resources",
			o, e.in.Env.Name, project.Short(o.Commit), inRun(o.Run), o.StartedAt, o.Machine),
		fmt.Sprintf("Its journal is %s on that machine. %s, with the same files, to recover it. %s",
			o.Journal, again, e.unlockAdvice("the machine or those files are lost", o.ID)))
}

// unlockAdvice explains what to do if recovery is impossible.
func (e *recoverer) unlockAdvice(lost, lockID string) string {
	return fmt.Sprintf("If %s, %s, and then %s", lost, e.manualRepair(), unlockLine(lockID))
}

// manualRepair explains what to do with untracked resources. A pull request environment cannot
// import them.
func (e *recoverer) manualRepair() string {
	if e.Reopen != nil {
		return "manually delete the resources it created, which are in no state and unknown to --destroy"
	}
	return "compare each root's state with the real resources, import what is missing"
}

func unlockLine(lockID string) string {
	return fmt.Sprintf("have an administrator comment `chant unlock %s` (or run that in a checkout that can push to the ledger)", lockID)
}

func inRun(token string) string {
	if token == "" {
		return ""
	}
	return ", run " + project.Short(token)
}

// storedElsewhere is the message for an unpushed state on another machine.
func (e *recoverer) storedElsewhere(o record.OpenGroup) error {
	return refusal(
		fmt.Sprintf("%s is neither planned nor applied in %s: the backend rejected its state after an apply at commit %s, %s on %s",
			o, e.in.Env.Name, project.Short(o.Commit), o.StartedAt, o.Machine),
		fmt.Sprintf("The unpushed state is saved in %s on that machine. Push that file (state push), and then run chant on that machine again, or %s. If the machine or that file is lost, do this first: %s",
			o.Journal, unlockLine(o.ID), e.manualRepair()))
}
