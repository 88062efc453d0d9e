package httpd

import (
	"cmp"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// sourceOf names where a change came from. It copies the links, so they must be filled.
func sourceOf(cause, commit string, pulls []*pages.PullLink) pages.ChangeSource {
	var source pages.ChangeSource
	for _, p := range pulls {
		source.Pulls = append(source.Pulls, pages.PullRef{Number: p.Number, URL: cmp.Or(p.PageURL, p.URL), Title: p.Title})
	}
	switch {
	case cause == "" && len(pulls) == 0:
		source.Label = "Apply of commit"
		source.Commit = commit
	case cause == "":
	case len(pulls) == 0:
		source.Label = causeWords(cause)
	case cause == record.ForRelease:
		source.Label = "Release of"
	default: // the pull request only has the comment that requested this change
		source.Label = causeWords(cause) + ", requested on"
	}
	return source
}

func causeWords(cause string) string {
	switch cause {
	case record.ForReplacement:
		return "Replacement"
	case record.ForDrift:
		return "Drift correction"
	case record.ForRelease:
		return "Release"
	}
	return "chant " + cause
}

// actionWord is an action as Terraform prints it.
func actionWord(action string) string {
	if action == string(changeset.Delete) {
		return "destroy"
	}
	return action
}

// remarkOn returns the details of a change besides its action and address: a former address, a deposed object, or an
// outcome other than success.
func remarkOn(c record.ResourceChange) string {
	var parts []string
	if c.From != "" {
		parts = append(parts, "from "+c.From)
	}
	if c.Deposed != "" {
		parts = append(parts, "the deposed object "+c.Deposed)
	}
	if cmp.Or(c.Outcome, record.OutcomeApplied) != record.OutcomeApplied {
		parts = append(parts, c.Describe())
	}
	return strings.Join(parts, "; ")
}

// timeOf returns the zero time for an invalid timestamp.
func timeOf(timestamp string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, timestamp)
	return at
}
