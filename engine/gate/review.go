package gate

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
)

// Review is one submitted review of a pull request. On a forge that lists only current approvals, each has the state
// APPROVED.
type Review struct {
	Principal string
	State     string // as GitHub's REST API spells it; Forgejo's words are taken too
	Dismissed bool   // Forgejo's mark; GitHub says it in State
}

// StandingReviewers returns the principals whose last review approves, sorted. Comments and pending reviews are
// ignored. Any other review replaces the user's earlier one, so an approval does not return when a later request for
// changes is dismissed.
func StandingReviewers(reviews []Review) []string {
	approves := make(map[string]bool)
	for _, r := range reviews {
		switch strings.ToUpper(r.State) {
		case "COMMENTED", "COMMENT", "PENDING":
			continue
		}
		approves[canonical(r.Principal)] = strings.EqualFold(r.State, "APPROVED") && !r.Dismissed
	}
	var out []string
	for principal, yes := range approves {
		if yes && principal != "" {
			out = append(out, principal)
		}
	}
	slices.Sort(out)
	return out
}

// ReviewRule has the facts for the require-review setting at one gate. Callers pass nil where the setting is off.
type ReviewRule struct {
	// Reviewers are the users whose last review approves. It is nil at a gate after the merge, which has no reviews and
	// only excludes authors.
	Reviewers []string
	// NeedReview requires each approver to be among Reviewers.
	NeedReview bool
	// Authors wrote the change: the pull request's author, every commit's author
	// and committer, and co-authors, as principals.
	Authors []string
	// Unresolved are the authors whose account is not known, as the commit spells them. While there is one, any approver
	// could be that author, so every approval is refused.
	Unresolved []string
	// Unrecorded are the short IDs of included commits that have no merge record to say who wrote them. While there is one,
	// every approval is refused.
	Unrecorded []string
	// Merges each need a quorum of approvers who did not write them. An author of one may approve the others.
	Merges []cover.Included
	// Unreviewed are deployed merges that nobody approved. Each needs a quorum of [Verdict.Reviewers] who did not write it.
	Unreviewed []cover.Included
	// Carried lists, by member, the commits of the Merges that it has yet to apply. It is set if members apply separately.
	// With [Owners.ByMember], the gate then opens for the members whose merges have their quorum.
	Carried map[string][]string
}

// lacks says, for each member that has one, which of its merges has too few approvers who did not write that merge.
func (r ReviewRule) lacks(v Verdict) map[string]string {
	lacks := map[string]string{}
	for member, commits := range r.Carried {
		for _, m := range slices.Concat(r.Merges, r.Unreviewed) {
			concerns := slices.Contains(commits, m.Commit)
			approvers := Names(v.Counted)
			if m.Deployed {
				concerns = m.Changed(member)
				approvers = v.Reviewers
			}
			if concerns && !m.ApprovedBy(approvers, v.quorum) {
				lacks[member] = "its approval by " + strings.Join(approvers, ", ") + " needs another by someone who did not write " + m.Name
			}
		}
	}
	return lacks
}

// MayReview reports whether an approval that the review rule refused with a code still counts for one of the Unreviewed
// merges.
func (r ReviewRule) MayReview(principal string, refused Code) bool {
	return reviewsOthers(refused) && slices.ContainsFunc(r.Unreviewed, func(m cover.Included) bool { return m.ApprovedBy([]string{principal}, 1) })
}

// reviewsOthers reports whether a person whose approval was refused with this code still counts as a reviewer of code that
// others wrote.
func reviewsOthers(refused Code) bool { return refused == CodeAuthor || refused == CodeNoReview }

func (r ReviewRule) check(principal string) Reason {
	switch {
	case r.Wrote(principal):
		return reasonf(CodeAuthor, "%s wrote part of the change", principal).about(principal)
	case len(r.Unresolved) > 0:
		return reasonf(CodeUnknownAuthor, "the account of %s, who wrote part of the change, is not known, so any approver could be an author; "+
			"link the address to its account, or map it in x-bot.authors with a separate pull request", strings.Join(r.Unresolved, ", ")).about(r.Unresolved...)
	case len(r.Unrecorded) > 0:
		return unrecorded(&r)
	case r.NeedReview && !containsPrincipal(r.Reviewers, canonical(principal)):
		return reasonf(CodeNoReview, "%s has no approving review on the pull request", principal)
	}
	return Reason{}
}

// Wrote reports whether a principal is known to have written part of the change.
func (r ReviewRule) Wrote(principal string) bool {
	return containsPrincipal(r.Authors, canonical(principal))
}

func unrecorded(r *ReviewRule) Reason {
	if r == nil || len(r.Unrecorded) == 0 {
		return Reason{}
	}
	return reasonf(CodeUnrecorded, "no merge record says who wrote %s, so any approver could be an author; chant ci run record with --forge writes it", strings.Join(r.Unrecorded, ", ")).about(r.Unrecorded...)
}

func containsPrincipal(list []string, who string) bool {
	return slices.ContainsFunc(list, func(p string) bool { return canonical(p) == who })
}

// canonical returns the form in which principals are compared.
func canonical(principal string) string { return strings.ToLower(strings.TrimSpace(principal)) }
