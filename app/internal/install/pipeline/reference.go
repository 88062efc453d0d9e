package pipeline

import (
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// referenceTag is how a GitLab job reuses part of another, such as a shared login.
const referenceTag = "!reference"

var referenceStart = regexp.MustCompile(`^` + referenceTag + ` +\[`)

// markReferences rewrites each `!reference [a, b]` as a plain list that starts with the tag's name,
// because declare.Parse allows no tags. toYAML restores them. Line numbers do not change.
func markReferences(data []byte) []byte {
	text := Text(data)
	var top yaml.Node
	if yaml.Unmarshal([]byte(text), &top) != nil {
		return data // declare.Parse explains the error
	}
	lines := strings.Split(text, "\n")
	var mark func(n *yaml.Node)
	mark = func(n *yaml.Node) {
		// Going backwards leaves the columns of the remaining nodes valid.
		for _, child := range slices.Backward(n.Content) {
			mark(child)
		}
		if n.Tag != referenceTag || n.Line > len(lines) {
			return
		}
		line := []rune(lines[n.Line-1])
		at := min(n.Column-1, len(line))
		lines[n.Line-1] = string(line[:at]) + referenceStart.ReplaceAllString(string(line[at:]), `["`+referenceTag+`", `)
	}
	mark(&top)
	return []byte(strings.Join(lines, "\n"))
}
