// Package advicemark marks chant's advice in the text of an error. It is apart from package report so that package exec,
// whose helper processes start for every command, need not wait for that package's initialisation.
package advicemark

import "strings"

// Start begins a line of advice.
const Start = "\nchant's advice: "

// Quoted indents each line of a tool's output that begins like chant's advice, so that the tool cannot forge advice.
func Quoted(output string) string {
	return strings.ReplaceAll(output, Start, "\n "+Start[1:])
}
