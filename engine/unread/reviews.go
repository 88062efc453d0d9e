package unread

import (
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/gate"
)

// deliveryLag is the longest expected delay between a review and its webhook.
const deliveryLag = time.Minute

// Review is an approving review that the forge lists as valid. At is zero if the forge does not say.
type Review struct {
	ID     string
	Author int64
	At     time.Time
}

func (i Item) mayBe(r Review) bool {
	if i.Ref.ID != 0 {
		return r.ID == strconv.FormatInt(i.Ref.ID, 10)
	}
	return r.Author == i.Author.ID
}

// Follows reports whether a review that the forge lists is the approval that the item announces, or an older one by the
// same user.
func (i Item) Follows(r Review) bool {
	return i.mayBe(r) && (i.Ref.ID != 0 || !r.At.After(i.Received))
}

// Listed reports whether the forge now lists the approval that the item announces.
func (i Item) Listed(reviews []Review) bool {
	return slices.ContainsFunc(reviews, func(r Review) bool {
		return i.mayBe(r) && (i.Ref.ID != 0 || r.At.IsZero() || r.At.After(i.Received.Add(-deliveryLag)))
	})
}

// Withdrawn reports whether the forge now shows the withdrawal that the item announces. approvals are the reviewer's on
// the ledger.
//
// A user may withdraw and approve again before the webhook arrives. So if the item has no ID, a listed review is the
// withdrawn one only if it gave an approval before the webhook came.
func (i Item) Withdrawn(reviews []Review, approvals []gate.Record) bool {
	return !slices.ContainsFunc(reviews, func(r Review) bool {
		return i.mayBe(r) && (i.Ref.ID != 0 || slices.ContainsFunc(approvals, func(a gate.Record) bool { return restsOn(a, r, i.Received) }))
	})
}

func restsOn(approval gate.Record, r Review, before time.Time) bool {
	at, _ := approval.Time()
	if _, id, byReview := approval.Review(); byReview {
		return id == r.ID && !at.After(before)
	}
	return !at.After(before) && !r.At.After(at) // the review rule needs a review beside the comment
}

// BeforeMerge reports whether a review was submitted before a merge. Most forges give both times in
// seconds, and auto-merge can be faster. whileOpen then decides: the review's webhook showed an open pull request.
func BeforeMerge(review, merge time.Time, whileOpen bool) bool {
	switch {
	case review.IsZero() || merge.IsZero():
		return false
	case review.Unix() == merge.Unix() && (review.Nanosecond() == 0 || merge.Nanosecond() == 0):
		return whileOpen
	}
	return review.Before(merge)
}
