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
	heldBrace := false
	inState := false
	inLongLine := false
	return func(line string) {
		afterBrace := heldBrace
		heldBrace = false
		switch {
		case inLongLine: // a long line comes in pieces
			inLongLine = len(line) >= exec.MaxLine
			return
		case inState:
			inState = line != "}"
			return
		case afterBrace && strings.HasPrefix(line, stateStart[1]):
			inState = true
			to(StateOmitted)
			return
		case afterBrace:
			to(stateStart[0])
		}
		switch {
		case line == stateStart[0]:
			heldBrace = true // the next line shows whether this starts a state
		case isStateLine(line):
			inLongLine = len(line) >= exec.MaxLine
			to(StateOmitted)
		default:
			to(line)
		}
	}
}
