package note

import "github.com/chant-bot/chant/engine"

// The reasons why an approving review approves no plan.
const (
	ReviewOnly        Kind = "review-only"         // approveOnReview is off
	ReviewOtherCommit Kind = "review-other-commit" // it is not of the planned head
	ReviewTooEarly    Kind = "review-too-early"    // it came before the note showed the plan
	ReviewAmbiguous   Kind = "review-ambiguous"    // an earlier plan of the head does not cover this one
	ReviewNoHistory   Kind = "review-no-history"   // what the note has shown is not known
	ReviewUndated     Kind = "review-undated"      // the forge gives no time for it
	ReviewRevoked     Kind = "review-revoked"      // it came before the last revocation
)

var reviewReasons = map[Kind]string{
	ReviewOnly:        "an approving review alone does not approve the plan here.",
	ReviewOtherCommit: "the review is not for the planned commit.",
	ReviewTooEarly:    "the review was given before the note showed this plan.",
	ReviewAmbiguous:   "the note has shown more than one plan for this commit, and an earlier one does not cover the current one.",
	ReviewNoHistory:   "chant cannot tell which plans the note has shown for this commit.",
	ReviewUndated:     "this version of the forge does not report when an approval was given.",
	ReviewRevoked:     "the review is older than the last revocation at this gate.",
}

// ReviewRefusal is the reply to an approving review that did not approve an environment's plan.
func ReviewRefusal(login, env string, r Refused) string {
	return "Review by " + Inline("@"+login) + ", for " + Inline(env) + ". " + Refusal(r)
}

// afterReview is the next step after a review that did not count.
func (r Refused) afterReview() string {
	const read = "Read the plan, and if it is right, "
	switch {
	case !r.ByReview:
		return read + "comment:"
	case r.Forge.Kind == engine.GitLab: // GitLab's Approve button is a toggle
		return read + "revoke your approval and press **Approve** again. Or comment:"
	}
	return read + "press **Approve** again. Or comment:"
}
