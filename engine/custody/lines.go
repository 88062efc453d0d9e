package custody

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// keepLines appends to own the lines that a change adds, and ignores deletions. admit returns the form in which a line
// is kept, or nil to drop it.
func keepLines(own []byte, change Change, admit func(own, line []byte) []byte) []byte {
	earlier := map[string]int{}
	for _, line := range linesOf(change.Before) {
		earlier[string(line)]++
	}
	kept := own
	for _, line := range linesOf(change.After) {
		if earlier[string(line)] > 0 {
			earlier[string(line)]--
			continue
		}
		if admitted := admit(kept, line); admitted != nil {
			kept = gate.AppendLine(kept, admitted)
		}
	}
	return kept
}

func linesOf(file []byte) [][]byte {
	var lines [][]byte
	for line := range bytes.Lines(file) {
		if line = bytes.TrimSpace(line); len(line) > 0 {
			lines = append(lines, line)
		}
	}
	return lines
}

// gateLine returns the form in which the server keeps a record that another writer added to a gate file, or nil to drop
// it. It removes a claim that the record came from the forge, because the server would otherwise skip the comment that it
// names as already answered.
func (c Claims) gateLine(own, line []byte) []byte {
	if slices.ContainsFunc(linesOf(own), func(kept []byte) bool { return bytes.Equal(kept, line) }) {
		return nil // a duplicate, as after a deletion that the server ignored
	}
	r, err := gate.ParseLine(line)
	if err != nil || r.Origin != gate.OriginForge || c.In(r.Environment) == None {
		return line
	}
	r.Origin = gate.OriginCLI
	return r.Line()
}

// waitingLine returns another writer's record of a waiting plan, or nil to drop it if the server decides that gate. Such a
// record says which plan an approval is for.
func (c Claims) waitingLine(_, line []byte) []byte {
	var waiting struct {
		Op  string `json:"op"`
		Env string `json:"env"`
	}
	if json.Unmarshal(line, &waiting) != nil {
		return nil
	}
	if project.OfChange(waiting.Op) && c.In(waiting.Env) == Applies {
		return nil
	}
	return line
}
