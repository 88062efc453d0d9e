package changes

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
)

const undoes = "undoes a change made outside Terraform"

// reasons has the text to show for each action_reason of a Terraform plan.
var reasons = map[string]string{
	"replace_because_tainted":         "it is tainted, as after a failed create",
	"replace_by_triggers":             "`replace_triggered_by` forces it",
	"replace_by_request":              "requested",
	"delete_because_count_index":      "its index is out of range for `count`",
	"delete_because_each_key":         "its key is not in `for_each`",
	"delete_because_wrong_repetition": "`count` or `for_each` was added or removed",
	"delete_because_no_move_target":   "it moved to an address that is not declared",
}

// Reason says why a resource is replaced or destroyed, if no attribute does. It has none of the user's text.
func (r Renderer) Reason(e changeset.Entry) string {
	if e.Action == changeset.Replace {
		return reasons[r.details[e.Member].Causes[e.Address].Reason]
	}
	return reasons[r.resource(e).Reason]
}

// ImportID returns the ID of an import, unless it shares text with a hidden value.
func (r Renderer) ImportID(e changeset.Entry) (id string, hidden bool) {
	c := r.details[e.Member].Causes[e.Address]
	if c.SensitiveID || c.ImportID != "" && slices.ContainsFunc(append([]string{e.Type}, c.IDAttributes...), redact.SecretName) {
		return "", true
	}
	return c.ImportID, false
}

// remarks returns the comment lines about a resource's change as a whole, such as why it is replaced.
func (r Renderer) remarks(e changeset.Entry) (lines []Line) {
	add := func(text string) { lines = append(lines, Line{Same, "# " + text}) }
	if r.resource(e).Recreated {
		add(undoes + ", by creating it again")
	}
	if reason := r.Reason(e); reason != "" {
		add(strings.ReplaceAll(reason, "`", ""))
	}
	if id, _ := r.ImportID(e); id != "" && e.Importing {
		add("imported from " + quoteJSON(redact.Text(id)))
	}
	switch {
	case e.Action == changeset.Replace && e.Forgets():
		add("the old object is not destroyed")
	case e.Action == changeset.Replace && e.Lexicon == "terraform" && e.Disruption == "replace":
		add("the new object is created first")
	case e.Action == changeset.Read:
		add("read during the apply")
	}
	return lines
}
