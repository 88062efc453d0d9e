package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/project"
)

// WaitForCI describes an environment that cannot apply because it runs in CI, where a central rule cannot be enforced.
func WaitForCI(env string, rule project.CentralRule) Wait {
	return Wait{ReasonDeclaration, true, "the server's rule " + rule.Name + " cannot be enforced in CI; remove \"execution\": \"ci\" from " + env + ", or ask " + rule.Contact,
		"The server's rule " + note.Inline(rule.Name) + " holds in " + note.Inline(env) + ", and the server cannot enforce it on CI jobs, so it starts none. " +
			"Remove `\"execution\": \"ci\"` from that environment, or ask " + note.Text(rule.Contact) + ".\n"}
}

// WaitForEdit describes a ledger that someone other than the server has changed, which a central rule forbids.
func WaitForEdit(edit central.Edit, rule project.CentralRule) Wait {
	if edit.HasSeal {
		return forUnknownSeal(edit, rule.Contact)
	}
	commit := project.Short(edit.Commit)
	return Wait{ReasonLedger, true, "someone else edited the ledger in " + commit + ", which the server's rule " + rule.Name + " does not trust; ask " + rule.Contact,
		"Commit " + note.Inline(commit) + " of `chant/lifecycle` changes " + note.Inline(edit.Path) + ", and the server did not write it. " +
			"Under its rule " + note.Inline(rule.Name) + ", nothing applies here until the operator has checked that commit and the later ones, and has run `chant ledger accept`. " +
			"Ask " + note.Text(rule.Contact) + ". See docs/guides/central-rules.md.\n"}
}

// forUnknownSeal describes a ledger commit whose seal the server cannot verify. It blames nobody, because the server
// may have made the commit under a key that it has lost.
func forUnknownSeal(edit central.Edit, contact string) Wait {
	commit := project.Short(edit.Commit)
	return Wait{ReasonLedger, true, "the server cannot verify the seal of ledger commit " + commit + "; ask " + contact,
		"Commit " + note.Inline(commit) + " of `chant/lifecycle` changes " + note.Inline(edit.Path) + ", and the server cannot verify its seal. " +
			"Either the seal is forged, or the server lacks its key, as it may after a restore from a backup. " +
			"Nothing applies here until the operator has checked that commit and the later ones, and has run `chant ledger accept`. Ask " + note.Text(contact) + ".\n"}
}

// WaitForOthersRecords describes an environment that the server takes over, and that has records which another host
// wrote.
func WaitForOthersRecords(env string, edit central.Edit) Wait {
	if edit.HasSeal {
		return forUnknownSeal(edit, "the server's operator")
	}
	commit := project.Short(edit.Commit)
	return Wait{ReasonLedger, true, env + " has records that the server did not write, since ledger commit " + commit + "; its operator must run chant ledger accept",
		"Commit " + note.Inline(commit) + " of `chant/lifecycle` changed " + note.Inline(edit.Path) + " before the server took over " + note.Inline(env) + ". " +
			"Nothing applies here until the server's operator has checked that commit and the later ones, and has run `chant ledger accept`. " +
			"See docs/guides/execution-ci.md.\n"}
}

// WaitForUnconfirmedApply describes an apply that was recorded after someone else edited the ledger.
func WaitForUnconfirmedApply(edit central.Edit, rule project.CentralRule) Wait {
	commit := project.Short(edit.Commit)
	cause := "someone else edited the ledger in "
	if edit.HasSeal {
		cause = "it cannot verify the seal of ledger commit "
	}
	return Wait{ReasonLedger, false, "recorded as applied, but the server cannot confirm that under its rule " + rule.Name,
		"**The server cannot confirm this apply**, because " + cause + note.Inline(commit) + ". " +
			"The change may not have met the rule " + note.Inline(rule.Name) + ". Ask " + note.Text(rule.Contact) + " to check that commit.\n"}
}
