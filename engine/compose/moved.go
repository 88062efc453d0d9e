package compose

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Moved returns the outputs that are read and will not keep a current value: those in in.Unknown, those that their
// component's plan changes, and all outputs of a component that cannot be planned yet. moves has the dotted paths of
// the outputs that each component's plan changes. Compose again with the result, so that their readers outside the
// group wait for a later round.
func (c Composition) Moved(in Input, moves map[string][]string) (map[report.UnknownInput]bool, error) {
	g, err := newGrouping(in)
	if err != nil {
		return nil, err
	}
	group := map[string]string{}
	for _, each := range c.Groups {
		for _, name := range each.Members {
			group[name] = each.ID
		}
	}
	moved, hole := map[report.UnknownInput]bool{}, map[string]bool{}
	for _, reader := range g.components { // in run order, so upstreams come first
		for _, read := range reader.Reads() {
			_, selected := g.number[read.Component]
			if read.Step < 0 || selected && group[reader.Name] != "" && group[reader.Name] == group[read.Component] {
				continue
			}
			if slices.Contains(in.Overlaid[reader.Name], read.Step) {
				continue
			}
			input := report.UnknownInput{From: read.Component, Output: read.Output}
			if in.Unknown[input] || hole[read.Component] || movesOutput(moves[read.Component], read.Output) {
				moved[input], hole[reader.Name] = true, true
			}
		}
	}
	return moved, nil
}

// movesOutput reports whether the output path read equals, contains or is contained in one of the changing paths.
func movesOutput(moves []string, read string) bool {
	for _, m := range moves {
		if m == read || read == project.AllOutputs || strings.HasPrefix(m, read+".") || strings.HasPrefix(read, m+".") {
			return true
		}
	}
	return false
}
