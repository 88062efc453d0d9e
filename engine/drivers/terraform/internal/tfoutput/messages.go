package tfoutput

import (
	"fmt"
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
		if d.Snippet.Context != "" { // a line outside any block may be a secret in a variable file
			fmt.Fprintf(&b, ", in %s:\n  %s", d.Snippet.Context, d.Snippet.Code)
		}
		b.WriteString("\n")
	}
	for _, v := range d.Snippet.Values {
		fmt.Fprintf(&b, "    %s %s\n", v.Traversal, v.Statement)
	}
	return b.String() + "\n" + d.Detail + "\n\n"
}

// Message is one line of plan -json.
type Message struct {
	Type       string      `json:"type"`
	Text       string      `json:"@message"`
	Diagnostic *diagnostic `json:"diagnostic"`
}

// IsProgress reports whether the message is about refreshing a resource or reading a data source.
func (m Message) IsProgress() bool {
	return m.Type == "version" || strings.HasPrefix(m.Type, "refresh_") || strings.HasPrefix(m.Type, "apply_")
}
