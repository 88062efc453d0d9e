package guards

import (
	"bytes"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// Withheld names the part of a document that seems to contain a secret, or returns "". ApprovalFiles
// does not store such a document.
func Withheld(doc *changeset.Document) string {
	if doc == nil {
		return ""
	}
	for _, e := range doc.Entries {
		for _, a := range e.Attributes {
			if slices.ContainsFunc(redact.Secrets(a.Before, a.After), func(text string) bool { return placeholder.ReplaceAllString(text, "") != "" }) {
				return e.Address + ", " + a.Path
			}
		}
	}
	// The summary has entries such as "random_password": 1, which look like assignments of secrets.
	values := *doc
	values.Summary = changeset.Summary{}
	if text := withoutPlaceholders(string(values.JSON())); redact.Text(text) == text {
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

// placeholder matches what a driver leaves of a sensitive value that a provider has copied, or of a hidden old value.
var placeholder = regexp.MustCompile(`\((old )?sensitive( \d+)?\)|\(hidden\)`)

// withoutPlaceholders replaces the placeholders in a JSON text, so that they are not mistaken for secrets.
func withoutPlaceholders(text string) string {
	return strings.ReplaceAll(placeholder.ReplaceAllString(text, redact.Mark), `"`+redact.Mark+`"`, `""`)
}

// refusable returns a file to push, with a marker to push instead if the forge refuses it, as secret scanning may.
func refusable(prefix, file string, content []byte) ledger.File {
	return ledger.File{Path: file, Content: content, Instead: &ledger.File{Path: refusedPath(prefix, file), Content: []byte("The forge refused " + file + ".\n")}}
}

func refusedPath(prefix, file string) string {
	return prefix + "_refused/" + strings.TrimSuffix(path.Base(file), ".json")
}

// Refused reports whether a plan's document or sources are not on the ledger because the forge refused
// them, as push protection does. The plan then counts as one that seems to show a secret. doc may be nil.
func Refused(snap *ledger.Snapshot, prefix string, doc *changeset.Document, sourcesHash string) bool {
	if doc == nil || doc.Digest.IsZero() {
		return false
	}
	has := func(file string) bool {
		_, found, _ := snap.Read(file) // an unreadable file counts as not refused
		return found
	}
	sources, _ := evidencePath(prefix, sourcesHash) // "" for an invalid hash
	return slices.ContainsFunc([]string{record.DocumentPath(prefix, doc.Digest), sources}, func(file string) bool {
		return file != "" && has(refusedPath(prefix, file)) && !has(file)
	})
}

// NotStored reports whether a plan seems to show a secret, to chant or to the forge.
func NotStored(snap *ledger.Snapshot, prefix string, doc *changeset.Document, shown Shown) bool {
	return Refused(snap, prefix, doc, shown.Hash()) || Withheld(doc) != ""
}

// isRedacted reports whether redaction changes the JSON of a part of a document.
func isRedacted(part any) bool {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(part); err != nil {
		return false
	}
	prepared := withoutPlaceholders(text.String())
	return redact.Text(prepared) != prepared
}

// LooksSecret reports whether redaction would hide text as the value of key.
func LooksSecret(key, text string) bool { return isRedacted(map[string]string{key: text}) }
