package terraform

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// message is one line of plan -json.
type message struct {
	Type       string      `json:"type"`
	Text       string      `json:"@message"`
	Diagnostic *diagnostic `json:"diagnostic"`
}

// isProgress reports whether the message is about refreshing a resource or reading a data source.
func (m message) isProgress() bool {
	return m.Type == "version" || strings.HasPrefix(m.Type, "refresh_") || strings.HasPrefix(m.Type, "apply_")
}

// resourceID is the end of a progress line, "[id=...]". An ID can be made of any value.
var resourceID = regexp.MustCompile(`(?s) \[\w+=.*`)

// longKey is a for_each key that is long enough to hold a secret.
var longKey = regexp.MustCompile(`\["(?:[^"\\]|\\.){8,}"\]`)

var provisionerOutput = regexp.MustCompile(`-exec\): .*`)

// planProgress passes on the progress of a running plan. Its secrets are not known
// yet, so IDs and long keys are removed, and all other messages wait for the end.
func (p *planner) planProgress(sink engine.Sink) engine.Sink {
	if sink == nil {
		return nil
	}
	mask := exec.Masker(p.tf.secrets.maskedValues())
	return func(line string) {
		var m message
		if json.Unmarshal([]byte(line), &m) == nil && m.isProgress() && m.Type != "refresh_complete" {
			text := longKey.ReplaceAllString(m.Text, "[...]")
			sink(mask(resourceID.ReplaceAllString(text, "")))
		}
	}
}

// withoutDerivedValues removes from an apply's output what may derive from a secret that
// Terraform does not know of: the root outputs, and the IDs and provisioner output on the
// lines that readsSecrets selects.
func withoutDerivedValues(sink engine.Sink, readsSecrets func(line string) bool) engine.Sink {
	if sink == nil {
		return nil
	}
	outputs := false
	return func(line string) {
		switch outputs = outputs || line == "Outputs:"; {
		case outputs:
		case !readsSecrets(line):
			sink(line)
		case provisionerOutput.MatchString(line):
			sink(provisionerOutput.ReplaceAllString(line, "-exec): ***"))
		default:
			sink(resourceID.ReplaceAllString(line, ""))
		}
	}
}

// withoutSecretIDs removes the IDs and the outputs from an apply's log if one may repeat a secret that the apply generates.
func (h *handoverFiles) withoutSecretIDs(sink engine.Sink) engine.Sink {
	if sink == nil || !h.record.SecretIDs {
		return sink
	}
	sink = withoutDerivedValues(sink, func(string) bool { return false })
	return func(line string) {
		if resourceLine.MatchString(line) {
			line = resourceID.ReplaceAllString(line, "")
		}
		sink(line)
	}
}
