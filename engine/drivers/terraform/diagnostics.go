package terraform

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// diagnostic is an error or warning in Terraform's machine-readable output.
type diagnostic struct {
	Severity string `json:"severity"`
	Summary  string `json:"summary"`
	Detail   string `json:"detail"`
	Address  string `json:"address"`
	Range    struct {
		Filename string `json:"filename"`
		Start    struct {
			Line int `json:"line"`
		} `json:"start"`
	} `json:"range"`
	Snippet struct {
		Context string `json:"context"`
		Code    string `json:"code"`
		Values  []struct {
			Traversal string `json:"traversal"`
			Statement string `json:"statement"`
		} `json:"values"`
	} `json:"snippet"`
}

// String renders it much as Terraform does, without wrapping.
func (d *diagnostic) String() string {
	var b strings.Builder
	severity := "Error"
	if d.Severity == "warning" {
		severity = "Warning"
	}
	fmt.Fprintf(&b, "%s: %s\n", severity, d.Summary)
	if d.Address != "" {
		fmt.Fprintf(&b, "  with %s,\n", d.Address)
	}
	if d.Range.Filename != "" {
		fmt.Fprintf(&b, "  on %s line %d", d.Range.Filename, d.Range.Start.Line)
		if d.Snippet.Context != "" { // without one it may be a line of a variable file
			fmt.Fprintf(&b, ", in %s:\n  %s", d.Snippet.Context, d.Snippet.Code)
		}
		b.WriteString("\n")
	}
	for _, v := range d.Snippet.Values {
		fmt.Fprintf(&b, "    %s %s\n", v.Traversal, v.Statement)
	}
	return b.String() + "\n" + d.Detail + "\n\n"
}

// warning is for the reviewer. Its file is relative to the checkout.
type warning struct {
	text, address, file string
	line                int
}

// readMessages collects the warnings of plan -json, and renders its log and its errors.
func (r *runner) readMessages(stdout []byte) (log, errs string) {
	var all, failed strings.Builder
	for line := range strings.Lines(string(stdout)) {
		var m message
		err := json.Unmarshal([]byte(line), &m)
		switch d := m.Diagnostic; {
		case err != nil:
			all.WriteString(line)
		case m.isProgress(): // already logged
		case d == nil:
			all.WriteString(m.Text + "\n")
		case d.Severity == "warning":
			all.WriteString(d.String())
			one := warning{text: strings.TrimSuffix(d.Summary+": "+d.Detail, ": "), address: d.Address}
			if d.Range.Filename != "" {
				one.file, one.line = filepath.Join(r.rel, d.Range.Filename), d.Range.Start.Line
			}
			r.warnings = append(r.warnings, one)
		default:
			all.WriteString(d.String())
			d.Range.Filename = r.checkoutPath(d.Range.Filename)
			failed.WriteString(d.String())
		}
	}
	return all.String(), failed.String()
}

// checkoutPath makes the file of a diagnostic relative to the checkout.
func (r *runner) checkoutPath(name string) string {
	if name == "" || filepath.IsAbs(name) || name[0] == '<' { // as in "<value for var.x>"
		return name
	}
	return filepath.Join(r.rel, name)
}

var diagnosticFile = regexp.MustCompile(`(?m)^(  on )(.+?)( line \d)`)

// withCheckoutPaths applies checkoutPath to diagnostics that Terraform has rendered.
func (r *runner) withCheckoutPaths(text []byte) []byte {
	return diagnosticFile.ReplaceAllFunc(text, func(line []byte) []byte {
		parts := diagnosticFile.FindStringSubmatch(string(line))
		return []byte(parts[1] + r.checkoutPath(parts[2]) + parts[3])
	})
}

// render masks and sorts warnings. Instances of one block give one warning.
func (r *runner) render(warnings []warning) []string {
	var texts []string
	for _, one := range warnings {
		if one.file != "" {
			one.text += fmt.Sprintf(" (%s:%d)", one.file, one.line)
		}
		texts = append(texts, one.text)
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)
	for i, text := range texts {
		texts[i] = oneLine(r.withoutPaths(r.secrets.mask(text)))
	}
	return texts
}

// groupingWarnings are the summaries of warnings caused by calling a root as a module.
var groupingWarnings = []string{"Backend configuration ignored", "Redundant empty provider block"}

// warningsOf are the group's warnings that concern a member, or no member in particular.
func (grp *group) warningsOf(m *member) []string {
	var own []warning
	for _, a := range m.w.tf.config.Undeclared { // Terraform never sees a member's variable files
		own = append(own, warning{text: fmt.Sprintf("Value for undeclared variable: %s sets %q, which the root does not declare.", a.File, a.Name)})
	}
	for _, one := range grp.root.tf.warnings {
		if summary, _, _ := strings.Cut(one.text, ": "); slices.Contains(groupingWarnings, summary) {
			continue
		}
		concerns := func(m *member) bool {
			if one.address != "" {
				return strings.HasPrefix(one.address, "module."+m.id+".")
			}
			return strings.HasPrefix(one.file, m.w.tf.rel+"/")
		}
		if concerns(m) || !slices.ContainsFunc(grp.members, concerns) {
			one.text = grp.readable(one.text)
			own = append(own, one)
		}
	}
	return grp.root.tf.render(own)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// says finds a lower-case phrase wherever Terraform wrapped it. It is for adding hints
// to a failure, not for deciding whether something failed.
func says(text, phrase string) bool { return strings.Contains(strings.ToLower(oneLine(text)), phrase) }
