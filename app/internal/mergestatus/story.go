package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// NoteStory converts a story, which says what became of a pull request's changes, to the form that a note shows.
func NoteStory(s story.Story) note.Story {
	told := note.Story{Inherited: InheritedParts(s.Others), OnlyBlocked: s.OnlyBlocked, Credits: s.Credits, Merged: true}
	told.AlsoApproved = map[string][]report.Merge{}
	for name, merges := range s.AlsoApproved {
		told.AlsoApproved[name] = mergeRows(merges)
	}
	for _, b := range s.Blockers {
		told.Blockers = append(told.Blockers, note.Blocker{Root: b.Root, Merges: mergeRows(b.Merges), Stop: b.Stop})
	}
	for _, c := range s.Settled {
		told.Settled = append(told.Settled, note.Settled{Entry: c.Entry, Fate: string(c.Fate)})
	}
	return told
}

// InheritedParts returns, for each part of a plan that comes from other merges, the merges that a note names beside it.
func InheritedParts(others lineage.Others) map[note.Part][]report.Merge {
	parts := map[note.Part][]report.Merge{}
	for part, merges := range others {
		parts[part] = mergeRows(merges)
	}
	return parts
}

func mergeRows(merges []record.Merge) (rows []report.Merge) {
	for _, m := range merges {
		rows = append(rows, report.Merge{Commit: m.Commit, PR: m.PR})
	}
	return rows
}
