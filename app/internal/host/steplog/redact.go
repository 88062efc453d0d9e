package steplog

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
)

// Redactor applies the note's redaction to a log, line by line, and escapes control characters.
type Redactor struct{ inKey, inOutputs bool }

// Line returns the line to show, if any.
func (r *Redactor) Line(line string) (text string, shown bool) {
	hidden := r.inKey || r.inOutputs
	if strings.Contains(line, "PRIVATE KEY-----") {
		r.inKey = strings.LastIndex(line, "-----BEGIN ") > strings.LastIndex(line, "-----END ")
	}
	// A successful apply prints every output at its end, also those that no note shows, so hide that section.
	r.inOutputs = r.inOutputs || line == "Outputs:"
	if hidden || r.inOutputs {
		return "", false
	}
	return note.Plain(line), true
}

// attribute is a top-level attribute or block of a resource, or with an empty resource an output.
type attribute struct{ resource, name string }

// hiddenAttributes lists what a note would hide in whole or in part. The text of a plan
// is not enough for that: it omits unchanged names, and spreads a value over many lines.
func hiddenAttributes(plan digest.Value) map[attribute]bool {
	hidden := map[attribute]bool{}
	for _, list := range []digest.Value{plan.Get("resource_changes"), plan.Get("resource_drift")} {
		for i := range list.Len() {
			addHidden(hidden, list.At(i))
		}
	}
	outputs := plan.Get("output_changes")
	for _, name := range outputs.Keys() {
		hidden[attribute{name: name}] = noteHides(name, outputs.Get(name).Get)
	}
	return hidden
}

func addHidden(hidden map[attribute]bool, r digest.Value) {
	change, resource := r.Get("change"), r.Get("type").String()+" "+r.Get("name").String()
	if action, _ := change.Get("actions").At(0).Text(); action == "no-op" && r.Get("previous_address").IsAbsent() && change.Get("importing").IsAbsent() {
		return // the text plan omits an unchanged resource
	}
	for _, name := range slices.Concat(change.Get("before").Keys(), change.Get("after").Keys()) {
		at := attribute{resource, name}
		hidden[at] = hidden[at] || noteHides(name, func(field string) digest.Value { return change.Get(field).Get(name) })
	}
	if hidden[attribute{resource, "input"}] { // terraform_data copies input to output, but not its sensitivity
		hidden[attribute{resource, "output"}] = true
	}
}

// noteHides reports whether a note hides any part of a value. field reads the fields of its change.
func noteHides(name string, field func(string) digest.Value) bool {
	return slices.ContainsFunc([]string{"before", "after"}, func(side string) bool {
		return marked(field(side+"_sensitive")) || changes.Redacts(name, field(side))
	})
}

func marked(marks digest.Value) bool {
	found, _ := marks.Bool()
	for i := 0; !found && i < marks.Len(); i++ {
		found = marked(marks.At(i))
	}
	return found
}

// The lines of a text plan, told apart by their indentation.
var (
	resourceLine  = regexp.MustCompile(`^[-+~/<=. ]{0,4}(?:resource|data) ("[^"]+" "[^"]+") \{`)
	attributeLine = regexp.MustCompile(`^ {6}[-+~ ] ([\pL\pN_-]+) +`)
	outputLine    = regexp.MustCompile(`^  [-+~ ] ([\pL\pN_-]+) +`)
	withoutValue  = regexp.MustCompile(`^= \((known after apply|sensitive value)\)( -> null)?( # forces replacement)?$`)
)

// redactPlan replaces the values of the hidden attributes in a text plan.
func redactPlan(text string, hidden map[attribute]bool) []string {
	var out []string
	resource, start, indent, hiding := "", attributeLine, "      ", false
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		m := start.FindStringSubmatch(line)
		switch header := resourceLine.FindStringSubmatch(line); {
		case header != nil:
			resource, hiding = header[1], false
		case line == "Changes to Outputs:":
			resource, start, indent, hiding = "", outputLine, "  ", false
		case m != nil && m[1] != "EOT":
			if hiding = hidden[attribute{resource, m[1]}] && !withoutValue.MatchString(line[len(m[0]):]); hiding {
				line = m[0] + "= " + redact.Mark + replacementMark(line)
			}
		case hiding && (line == "" || strings.HasPrefix(line, indent)):
			if last := &out[len(out)-1]; replacementMark(*last) == "" {
				*last += replacementMark(line)
			}
			continue
		default:
			hiding = false
		}
		out = append(out, line)
	}
	return out
}

func replacementMark(line string) string {
	if mark := " # forces replacement"; strings.HasSuffix(line, mark) {
		return mark
	}
	return ""
}
