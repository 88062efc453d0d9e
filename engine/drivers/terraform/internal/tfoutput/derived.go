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

// WithoutDerivedValues filters an apply's output for values that may derive from a secret which Terraform does
// not mark. It drops the root's outputs. On the lines that readsSecrets selects, it also drops IDs and
// provisioner output.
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
