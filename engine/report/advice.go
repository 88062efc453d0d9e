package report

import (
	"strings"

	"github.com/chant-bot/chant/engine/internal/advicemark"
)

// adviceStart begins a line of an error that is chant's own advice, and no part of what a tool said.
// The mark is in the text, so that it survives wrapping, storing and older readers.
const adviceStart = advicemark.Start

// WithAdvice adds a line to an error's text that says what to do. Notes show it first, and whole.
func WithAdvice(text, advice string) string {
	return text + adviceStart + strings.ReplaceAll(advice, "\n", " ")
}

// SplitAdvice separates what WithAdvice added from the rest of an error's text.
func SplitAdvice(text string) (rest string, advice []string) {
	parts := strings.Split(text, adviceStart)
	for i := 1; i < len(parts); i++ {
		line, _, _ := strings.Cut(parts[i], "\n")
		advice, parts[i] = append(advice, line), parts[i][len(line):]
	}
	return strings.Join(parts, ""), advice
}

// DestroyOrderAdvice ends the warning about a root that destroys something before its dependent does.
const DestroyOrderAdvice = "That fails if the object is still in use. If so, merge the dependent's destroy first, in its own pull request. " +
	"If it has failed already, restore the resource in a new pull request, and remove it again after the dependent has applied."
