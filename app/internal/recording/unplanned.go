package recording

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Unplanned means that planning a merge failed, perhaps only because a registry or cloud was
// unavailable. Recording the failure would lose the merge's approval, so it and later merges stay
// unrecorded until a retry succeeds or a newer commit plans the same members.
//
//nolint:errname // an outcome that callers branch on, named as one
type Unplanned struct {
	Commit  string
	Message string // the member and the planner's error
}

func (u *Unplanned) Error() string {
	return fmt.Sprintf("the merge %s is not recorded: %s; retry when the cause is fixed, or push a commit that fixes it", project.Short(u.Commit), u.Message)
}

// backlog holds the commits that wait to be recorded, oldest first, each with the failed members that no
// newer commit has planned.
type backlog struct{ waiting []backlogEntry }

type backlogEntry struct {
	*recording

	members []string // project and member
}

// add appends the next commit and returns those that can be recorded now: all, on the last try.
func (d *backlog) add(next *recording, lastTry bool) (ready []*recording) {
	var planned, uncertain []string
	for _, draft := range next.drafts {
		planned = append(planned, qualified(draft.member, draft.planned)...)
		uncertain = append(uncertain, qualified(draft.member, draft.uncertain)...)
	}
	for i := range d.waiting {
		w := &d.waiting[i]
		w.members = slices.DeleteFunc(w.members, func(m string) bool { return slices.Contains(planned, m) })
	}
	d.waiting = append(d.waiting, backlogEntry{recording: next, members: uncertain})
	for len(d.waiting) > 0 && (lastTry || len(d.waiting[0].members) == 0) {
		ready = append(ready, d.waiting[0].recording)
		d.waiting = d.waiting[1:]
	}
	return ready
}

// unplanned is the oldest commit that waits, as an error.
func (d *backlog) unplanned() error {
	if len(d.waiting) == 0 {
		return nil
	}
	u := &Unplanned{Commit: d.waiting[0].commit.SHA}
	for _, draft := range d.waiting[0].drafts {
		if len(draft.uncertain) > 0 {
			u.Message = draft.message
			break
		}
	}
	return u
}

// qualified prefixes members with their project.
func qualified(project string, members []string) []string {
	out := make([]string, len(members))
	for i, m := range members {
		out[i] = project + "\x00" + m
	}
	return out
}
