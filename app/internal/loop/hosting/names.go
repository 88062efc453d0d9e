package hosting

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// HasCombinedNote reports whether an environment is shown in its pull request's combined note. CI jobs write a note
// each.
func (h *Host) HasCombinedNote(at place) bool { return at.Env.Combined.Note && !h.ByJob(at) }

// HasCombinedStatus reports whether an environment and project shares its statuses with all others.
func (h *Host) HasCombinedStatus(at place) bool { return at.Env.Combined.Statuses && !h.ByJob(at) }

// NoteMarker returns the first line of the note that shows an environment and project.
func (h *Host) NoteMarker(at place) string {
	if h.HasCombinedNote(at) {
		return note.PullMarker
	}
	return project.NoteMarker(at.Env.Name, at.Project)
}

// StatusName returns the name of the status that shows a stage of an environment and project.
func (h *Host) StatusName(at place, stage string) string {
	if h.HasCombinedStatus(at) {
		return place{}.Context(stage)
	}
	return at.Context(stage)
}
