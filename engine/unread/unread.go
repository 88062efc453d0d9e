// Package unread tracks the comments and reviews that a webhook has announced and that the server has not yet read from
// the forge. One of them may be a revocation, so it holds the applies that it could stop. A webhook's text can delay a
// record or an apply, but never starts or approves one.
package unread

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
)

// Kind is what a webhook has announced.
type Kind string

// The kinds.
const (
	Comment    Kind = "comment"
	Approval   Kind = "approval"   // an approving review
	Withdrawal Kind = "withdrawal" // of an approving review
)

// Item is one comment or review to read. The ID of Ref is 0 if the webhook has none. Text then identifies a comment.
type Item struct {
	Kind   Kind              `json:"kind"`
	Ref    engine.CommentRef `json:"ref"`
	Author engine.Actor      `json:"author"`
	Text   string            `json:"text,omitempty"` // a hash
	// Received is when the webhook came. The server retries until Due, and after that only in its periodic sweep.
	Received time.Time `json:"received"`
	Due      time.Time `json:"due"`
	Stops    []Stop    `json:"stops,omitempty"`
}

// Stop is a command or a dismissal, with the applies that it could stop. An empty field matches all.
type Stop struct {
	Verb   string `json:"verb"`
	Branch string `json:"branch,omitempty"`
	Env    string `json:"env,omitempty"`
	Pull   int    `json:"pull,omitempty"`
}

// The verbs that need special handling.
const (
	Cancel  = "cancel"
	Dismiss = "dismiss"
	Revoke  = "revoke"
)

// Apply is an apply that may be held, with the pull requests that it includes.
type Apply struct {
	Branch, Env string
	Pulls       []int
}

// Is reports whether two items are about the same thing.
func (i Item) Is(other Item) bool {
	return i.Kind == other.Kind && i.Ref == other.Ref && (i.Ref.ID != 0 || i.Author.ID == other.Author.ID && i.Text == other.Text)
}

// Named reports whether the item is a comment that can be read by its ID.
func (i Item) Named() bool { return i.Kind == Comment && i.Ref.ID != 0 }

// Overdue reports whether the retries have ended.
func (i Item) Overdue(now time.Time) bool { return !now.Before(i.Due) }

// Cancels reports whether the item may be a `chant cancel`.
func (i Item) Cancels() bool {
	return slices.ContainsFunc(i.Stops, func(s Stop) bool { return s.Verb == Cancel })
}

// Objects reports whether the item may revoke or dismiss an approval of the pull request that it is on. It ignores the
// scope of the item's Stops, because that is the whole branch if the webhook was processed after the merge.
func (i Item) Objects() bool {
	return i.Ref.Number != 0 && slices.ContainsFunc(i.Stops, func(s Stop) bool { return s.Verb == Revoke || s.Verb == Dismiss })
}

// Abandoned reports whether the sweep no longer asks for the item. Most likely it was deleted.
func (i Item) Abandoned(now time.Time) bool {
	if len(i.Stops) > 0 {
		return now.Sub(i.Due) > 24*time.Hour
	}
	return now.Sub(i.Due) > time.Hour
}

// Holds reports whether the item could stop an apply.
func (i Item) Holds(a Apply) bool {
	return slices.ContainsFunc(i.Stops, func(s Stop) bool {
		return (s.Branch == "" || s.Branch == a.Branch) && (s.Env == "" || s.Env == a.Env) && (s.Pull == 0 || slices.Contains(a.Pulls, s.Pull))
	})
}

// List is the items of one repository, oldest first.
type List []Item

// Where returns the items that match.
func (l List) Where(match func(Item) bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(i Item) bool { return !match(i) })
}

// With adds an item, or renews it. A withdrawal replaces the item for the approval, which the forge may then never
// list.
func (l List) With(item Item) List {
	return append(l.Where(func(i Item) bool {
		withdrawn := item.Kind == Withdrawal && i.Kind == Approval && i.Ref.Number == item.Ref.Number && i.Author.ID == item.Author.ID
		return !withdrawn && !i.Is(item)
	}), item)
}

// Without removes an item.
func (l List) Without(item Item) List {
	return l.Where(func(i Item) bool { return !i.Is(item) })
}

// Find returns the stored form of an item.
func (l List) Find(item Item) (Item, bool) {
	if i := slices.IndexFunc(l, item.Is); i >= 0 {
		return l[i], true
	}
	return item, false
}

// Released returns the list without those of an item's stops for which end is true. The item stays in the list, so that it
// is still read if the forge shows it.
func (l List) Released(item Item, end func(Stop) bool) List {
	out := slices.Clone(l)
	if i := slices.IndexFunc(out, item.Is); i >= 0 {
		out[i].Stops = slices.DeleteFunc(slices.Clone(out[i].Stops), end)
	}
	return out
}

// Hold returns the unread items that could stop an apply, which must not start while there is one. wait reports that
// one may soon be read, so that the job should wait. wait is always true for a cancel, because only an existing job can
// be cancelled.
func (l List) Hold(a Apply, now time.Time) (held List, wait bool) {
	held = l.Where(func(i Item) bool { return i.Holds(a) })
	return held, slices.ContainsFunc(held, func(i Item) bool { return !i.Overdue(now) || i.Cancels() })
}

// DelaysRecords reports whether an item that gives or ends an approval may soon be read.
func (l List) DelaysRecords(now time.Time) bool {
	return slices.ContainsFunc(l, func(i Item) bool { return (i.Kind == Approval || i.Objects()) && !i.Overdue(now) })
}

// Objections returns the items that may end an approval of some pull requests.
func (l List) Objections(pulls ...int) List {
	return l.Where(func(i Item) bool { return i.Objects() && slices.Contains(pulls, i.Ref.Number) })
}

// EndedBy returns the overdue items whose holds a `chant apply` on a pull request ends: the items of that pull request,
// and those that hold the applies in asked. It leaves out items received after the command was written, which its author
// cannot have known of.
func (l List) EndedBy(pull int, asked []Apply, written, now time.Time) List {
	return l.Where(func(i Item) bool {
		concerns := pull != 0 && i.Ref.Number == pull || slices.ContainsFunc(asked, i.Holds)
		return len(i.Stops) > 0 && concerns && i.Overdue(now) && i.Received.Before(written)
	})
}
