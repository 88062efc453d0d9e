package tfoutput

import (
	"bytes"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// HasState reports whether Terraform's output contains a state.
func HasState(text []byte) bool { return bytes.Contains(WithoutState(text), []byte(StateOmitted)) }

// stateStart has the first two lines of a state. Terraform prints a state that it cannot save, with all its
// secrets.
var stateStart = [...]string{"{", `  "version": `}

// isStateLine reports whether a line is a state as OpenTofu prints it, all on one line.
func isStateLine(line string) bool {
	return strings.HasPrefix(line, `{"`) && strings.Contains(line, `"lineage":`)
}

// StateOmitted replaces a state in a log.
const StateOmitted = "(state omitted)"

// WithoutState replaces each state in Terraform's output with StateOmitted.
func WithoutState(text []byte) []byte {
	var out []byte
	sink := omitStates(func(line string) { out = append(append(out, line...), '\n') })
	for line := range strings.Lines(string(text)) {
		sink(strings.TrimSuffix(line, "\n"))
	}
	return out
}

// ShownLines returns a function that passes a command's lines to a sink, without any state. It filters stdout
// and stderr separately, because their lines interleave.
func ShownLines(to engine.Sink) func(stream, line string) {
	if to == nil {
		return nil
	}
	streams := map[string]engine.Sink{}
	return func(stream, line string) {
		if streams[stream] == nil {
			streams[stream] = omitStates(to)
		}
		streams[stream](line)
	}
}

// omitStates returns a sink that passes on every line that is not part of a state.
func omitStates(to engine.Sink) engine.Sink {
	begun, within, goesOn := false, false, false
	return func(line string) {
		was := begun
		begun = false
		switch {
		case goesOn: // a long line comes in pieces
			goesOn = len(line) >= exec.MaxLine
			return
		case within:
			within = line != "}"
			return
		case was && strings.HasPrefix(line, stateStart[1]):
			within = true
			to(StateOmitted)
			return
		case was:
			to(stateStart[0])
		}
		switch {
		case line == stateStart[0]:
			begun = true // what it begins the next line tells
		case isStateLine(line):
			goesOn = len(line) >= exec.MaxLine
			to(StateOmitted)
		default:
			to(line)
		}
	}
}
