package tfoutput

import (
	"regexp"

	"github.com/chant-bot/chant/engine"
)

// ResourceID is the end of a progress line, "[id=...]". An ID can be made of any value.
var ResourceID = regexp.MustCompile(`(?s) \[\w+=.*`)

// LongKey is a for_each key that is long enough to hold a secret.
var LongKey = regexp.MustCompile(`\["(?:[^"\\]|\\.){8,}"\]`)

var provisionerOutput = regexp.MustCompile(`-exec\): .*`)

// WithoutDerivedValues removes from an apply's output what may derive from a secret that
// Terraform does not know of: the root outputs, and the IDs and provisioner output on the
// lines that readsSecrets selects.
func WithoutDerivedValues(sink engine.Sink, readsSecrets func(line string) bool) engine.Sink {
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
			sink(ResourceID.ReplaceAllString(line, ""))
		}
	}
}
