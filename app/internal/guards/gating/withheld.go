package gating

import (
	"bytes"
	"encoding/json"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
)

// Withheld names the part of a document that seems to contain a secret, or returns "". ApprovalFiles
// does not store such a document.
func Withheld(doc *changeset.Document) string {
	if doc == nil {
		return ""
	}
	for _, e := range doc.Entries {
		for _, a := range e.Attributes {
			if len(redact.Secrets(a.Before, a.After)) > 0 {
				return e.Address + ", " + a.Path
			}
		}
	}
	// The summary counts by names such as random_password, which read as assignments.
	values := *doc
	values.Summary = changeset.Summary{}
	if text := string(values.JSON()); redact.Text(text) == text {
		return ""
	}
	for _, e := range doc.Entries {
		for _, a := range e.Attributes {
			if isRedacted(a) {
				return e.Address + ", " + a.Path
			}
		}
		if isRedacted(e) {
			return e.Address
		}
	}
	return "the plan"
}

// isRedacted reports whether redaction changes the JSON of a part of a document.
func isRedacted(part any) bool {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(part) == nil && redact.Text(text.String()) != text.String()
}

// LooksSecret reports whether redaction would hide a text under its key.
func LooksSecret(key, text string) bool { return isRedacted(map[string]string{key: text}) }
