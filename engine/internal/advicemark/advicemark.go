// Package advicemark marks chant's advice in the text of an error. It is apart from package report so that package exec,
// whose helper processes start for every command, need not wait for that package's initialisation.
package advicemark

import "strings"

// Start begins a line of advice.
const Start = "\nchant's advice: "

// Quoted returns a tool's output with no line that begins like advice.
func Quoted(output string) string {
	return strings.ReplaceAll(output, Start, "\n "+Start[1:])
}
