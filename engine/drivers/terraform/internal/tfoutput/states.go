package tfoutput

import (
	"bytes"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// HasState tells that there is a state in what the tool printed.
func HasState(text []byte) bool { return bytes.Contains(WithoutState(text), []byte(StateLeftOut)) }

// statesBegin are the first lines of a state that terraform prints where it can write it
// nowhere: it holds every secret that the root has.
var statesBegin = [...]string{"{", `  "version": `}

// isStateLine tells that a line is a state as tofu prints it: whole in one line.
func isStateLine(line string) bool {
	return strings.HasPrefix(line, `{"`) && strings.Contains(line, `"lineage":`)
}

const StateLeftOut = "(state omitted)"

// WithoutState is what the tool printed without a state in it.
func WithoutState(text []byte) []byte {
	var out []byte
	sink := statesOut(func(line string) { out = append(append(out, line...), '\n') })
	for line := range strings.Lines(string(text)) {
		sink(strings.TrimSuffix(line, "\n"))
	}
	return out
}

// ShownLines hands the lines of a tool's streams on to a sink, but no state. The two come
// in between each other, and each is looked at by itself.
func ShownLines(to engine.Sink) func(stream, line string) {
	if to == nil {
		return nil
	}
	streams := map[string]engine.Sink{}
	return func(stream, line string) {
		if streams[stream] == nil {
			streams[stream] = statesOut(to)
		}
		streams[stream](line)
	}
}

// statesOut is a sink that lets lines through to another one, but no state.
func statesOut(to engine.Sink) engine.Sink {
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
		case was && strings.HasPrefix(line, statesBegin[1]):
			within = true
			to(StateLeftOut)
			return
		case was:
			to(statesBegin[0])
		}
		switch {
		case line == statesBegin[0]:
			begun = true // what it begins the next line tells
		case isStateLine(line):
			goesOn = len(line) >= exec.MaxLine
			to(StateLeftOut)
		default:
			to(line)
		}
	}
}
