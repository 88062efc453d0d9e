package gate

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Approvers says who may approve at a gate. The zero value allows everyone.
type Approvers struct {
	Env    project.Env
	Review *ReviewRule // nil if the review rule is off
	Forge  *Forge      // nil without a forge: permissions are not checked, and teams have no members
	// CheckReviews makes an approval that was given by a review count only while that review is valid.
	CheckReviews bool
}

// Forge is what the caller read from the forge about approvers. Anything missing counts against an approval.
type Forge struct {
	// Host, Repo and Placeholder, such as github:<you>, are for messages.
	Host, Repo, Placeholder string
	// Accounts is keyed by principal, such as github:alice. A principal of another forge has no entry.
	Accounts map[string]Account
	// Names maps the account ID in each approval to the account's current principal, or to "" if it was deleted.
	Names map[int64]string
	// Reviews are the IDs of the pull request's valid approving reviews.
	Reviews []string
}

// Account is one approver's account on the forge.
type Account struct {
	CanWrite bool
	Admin    bool
	Teams    []string // as the approver lists spell them
}

// Listed reports whether the account's principal, or one of its teams, is on a list.
func (a Account) Listed(principal string, list []string) bool {
	who := canonical(principal)
	handle := "@" + who[strings.LastIndex(who, ":")+1:] // as CODEOWNERS spells it
	return slices.ContainsFunc(list, func(entry string) bool { return entry == who || entry == handle || slices.Contains(a.Teams, entry) })
}

// Lists returns the approver lists. An approver must be on all of them.
func (a Approvers) Lists() [][]string {
	return slices.DeleteFunc(append([][]string{a.Env.Approvers}, a.Env.AlsoApprovers...), func(list []string) bool { return list == nil })
}

// Common returns the approvers to name in messages: those whom no other list excludes. It is empty if anyone may
// approve, or if nobody can; see Deadlock.
func (a Approvers) Common() []string {
	if a.Deadlock() != "" {
		return nil
	}
	return a.narrowed(a.Env.Approvers)
}

// Deadlock returns advice if too few users are on every approver list to reach the quorum, and otherwise "".
func (a Approvers) Deadlock() string {
	tooFew := func(list []string) bool {
		left := a.narrowed(list)
		return !hasTeam(left) && len(left) < max(1, a.Env.MinApprovals)
	}
	if lists := a.Lists(); len(lists) < 2 || !slices.ContainsFunc(lists, tooFew) {
		return ""
	}
	return "no one can approve in env " + a.Env.Name + ": its approvers were changed without an approval, and too few are on both the old and the new list. " +
		"Revert that change, or have an administrator waive it in a pull request with any edit to the declaration"
}

// narrowed returns a list without the people whom another list certainly excludes.
func (a Approvers) narrowed(list []string) []string {
	left := slices.Clone(list)
	for _, other := range a.Lists() {
		if hasTeam(other) {
			continue // the other list has a team, which may include anyone
		}
		left = slices.DeleteFunc(left, func(who string) bool { return !hasTeam([]string{who}) && !slices.Contains(other, who) })
	}
	return left
}

// Check returns why a principal may not approve, or the zero Reason.
func (a Approvers) Check(principal string) Reason { return a.check(principal, principal) }

// CheckPerson is Check for the account behind an approval, which may have been renamed since.
func (a Approvers) CheckPerson(r Record) Reason {
	name := a.nameNow(r)
	if name == "" && r.Account != 0 && a.Forge != nil {
		return reasonf(CodeNoPermission, "%s has no write permission on %s", r.ResolvedBy, a.Forge.Repo)
	}
	return a.check(name, r.ResolvedBy)
}

func (a Approvers) nameNow(r Record) string {
	if a.Forge == nil || r.Account == 0 {
		return r.ResolvedBy
	}
	if name, read := a.Forge.Names[r.Account]; read {
		return name
	}
	return r.ResolvedBy
}

// check returns why an account may not approve, or the zero Reason. former is the name under which it approved, which the
// approver lists may still have after a rename.
func (a Approvers) check(principal, former string) Reason {
	var account Account
	if f := a.Forge; f != nil {
		var known bool
		if account, known = f.Accounts[principal]; !known {
			return reasonf(CodeUnknownAccount, "%s names no account of %s, so its permissions cannot be checked; approve as %s", principal, f.Host, f.Placeholder)
		}
		if !account.CanWrite {
			return reasonf(CodeNoPermission, "%s has no write permission on %s", principal, f.Repo)
		}
	}
	for _, list := range a.Lists() {
		if !account.Listed(principal, list) && !account.Listed(former, list) {
			if why := a.Deadlock(); why != "" {
				return reasonf(CodeNotListed, "%s", why)
			}
			names := a.narrowed(list)
			return reasonf(CodeNotListed, "%s is not among the approvers of env %s: %s", principal, a.Env.Name, strings.Join(names, ", ")).about(slices.Sorted(slices.Values(names))...)
		}
	}
	switch {
	case a.Review == nil:
		return Reason{}
	case a.Review.Wrote(former):
		return a.Review.check(former)
	}
	return a.Review.check(principal)
}

// checkRecord is Check, plus the check of the review that gave an approval.
func (a Approvers) checkRecord(r Record) Reason {
	reason := a.CheckPerson(r)
	switch _, id, byReview := r.Review(); {
	case reason.Code != "" || !byReview || !a.CheckReviews:
		return reason
	case a.Forge == nil:
		return reasonf(CodeReviewUnchecked, "it was given by a review, which cannot be checked without a forge; add --forge")
	case !slices.Contains(a.Forge.Reviews, id):
		return reasonf(CodeReviewWithdrawn, "the approving review of %s was dismissed or withdrawn", r.ResolvedBy)
	}
	return Reason{}
}

const reviewNotePrefix = "approving review "

// ReviewNote returns the Record.Note that links an approval to the forge review that gave it.
func ReviewNote(id string) string { return reviewNotePrefix + id }

// Review returns the pull request and the ID of the review that gave an approval, if one did.
func (r Record) Review() (pull int, id string, ok bool) {
	pull, _, ofPull := project.PullOf(r.Op)
	id, ok = strings.CutPrefix(r.Note, reviewNotePrefix)
	return pull, id, ok && ofPull && r.Origin == "forge"
}
