package sandbox

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// Warning is shown to the reviewer. Its file is relative to the checkout.
type Warning struct {
	Text, Address, File string
	line                int
}

// ReadMessages collects the warnings of plan -json, and renders its log and its errors.
func (r *Runner) ReadMessages(stdout []byte) (log, errs string) {
	var all, failed strings.Builder
	for line := range strings.Lines(string(stdout)) {
		var m tfoutput.Message
		err := json.Unmarshal([]byte(line), &m)
		switch d := m.Diagnostic; {
		case err != nil:
			all.WriteString(line)
		case m.IsProgress(): // already logged
		case d == nil:
			all.WriteString(m.Text + "\n")
		case d.Severity == "warning":
			all.WriteString(d.String())
			one := Warning{Text: strings.TrimSuffix(d.Summary+": "+d.Detail, ": "), Address: d.Address}
			if d.Range.Filename != "" {
				one.File = filepath.Join(r.Rel, d.Range.Filename)
				one.line = d.Range.Start.Line
			}
			r.Warnings = append(r.Warnings, one)
		default:
			all.WriteString(d.String())
			d.Range.Filename = r.checkoutPath(d.Range.Filename)
			failed.WriteString(d.String())
		}
	}
	return all.String(), failed.String()
}

// checkoutPath makes the file of a diagnostic relative to the checkout.
func (r *Runner) checkoutPath(name string) string {
	if name == "" || filepath.IsAbs(name) || name[0] == '<' { // as in "<value for var.x>"
		return name
	}
	return filepath.Join(r.Rel, name)
}

var diagnosticFile = regexp.MustCompile(`(?m)^(  on )(.+?)( line \d)`)

// withCheckoutPaths applies checkoutPath to diagnostics that Terraform has rendered.
func (r *Runner) withCheckoutPaths(text []byte) []byte {
	return diagnosticFile.ReplaceAllFunc(text, func(line []byte) []byte {
		parts := diagnosticFile.FindStringSubmatch(string(line))
		return []byte(parts[1] + r.checkoutPath(parts[2]) + parts[3])
	})
}

// RenderWarnings masks and sorts warnings. The instances of one block give one warning.
func (r *Runner) RenderWarnings(warnings []Warning) []string {
	var texts []string
	for _, one := range warnings {
		if one.File != "" {
			one.Text += fmt.Sprintf(" (%s:%d)", one.File, one.line)
		}
		texts = append(texts, one.Text)
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)
	for i, text := range texts {
		texts[i] = tfoutput.OneLine(r.WithoutPaths(r.Secrets.Mask(text)))
	}
	return texts
}
