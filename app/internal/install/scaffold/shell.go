package scaffold

import (
	"os"
	"regexp"
	"strings"
)

const (
	shellQuoted = `"(?:\\.|[^"\\])*"|'[^']*'|\\.`
	// unknown is the placeholder for text that is known only when the workflow runs.
	unknown = "$?"
)

var (
	shellToken = regexp.MustCompile(`#.*|[;&|()\n]|(?:` + shellQuoted + "|`[^`]*`" + `|\$\((?:[^()]|\([^()]*\))*\)|>&|[^\s;&|()])+`)
	shellPiece = regexp.MustCompile(shellQuoted + `|[^"'\\]+`)
	assignment = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)=(.*)$`)
	secretName = regexp.MustCompile(`(?i)passw|passphrase|token|secret|credential|conn_str|encryption|(^|_)(pass|pwd|pat|sas|auth)$|(access|account|api|private|customer|ssh)_?key`)
)

// shellCommands splits a script into commands, and those into words that keep their quotes.
func shellCommands(script string) (commands [][]string) {
	var words []string
	for _, token := range shellToken.FindAllString(strings.ReplaceAll(script, "\\\n", "")+"\n", -1) {
		if !strings.ContainsAny(token[:1], "#;&|()\n") {
			words = append(words, token)
		} else if len(words) > 0 {
			commands, words = append(commands, words), nil
		}
	}
	return commands
}

func isUnknown(text string) bool { return strings.ContainsAny(text, "$`") }

// shellVars are the variables that a step sees.
type shellVars map[string]string

// expand removes a word's quotes and fills in its variables. Secret and unset ones stay as $NAME.
func (v shellVars) expand(word string) string {
	return shellPiece.ReplaceAllStringFunc(word, func(piece string) string {
		switch piece[0] {
		case '\\':
			return piece[1:]
		case '\'':
			return piece[1 : len(piece)-1]
		case '"':
			piece = piece[1 : len(piece)-1]
		}
		return os.Expand(piece, func(name string) string {
			if value, set := v[name]; set && !secretName.MatchString(name) {
				return value
			}
			if !assignment.MatchString(name+"=") || strings.Contains(name, "=") { // such as ${NAME:-default}
				return unknown
			}
			return "$" + name
		})
	})
}

// arguments expands words. A variable outside quotes may hold several arguments.
func (v shellVars) arguments(words []string) (args []string) {
	for _, word := range words {
		if strings.HasPrefix(word, "$") && !strings.ContainsAny(word, `"'(`) {
			args = append(args, strings.Fields(v.expand(word))...)
		} else {
			args = append(args, v.expand(word))
		}
	}
	return args
}

// output returns what a script prints, if it is a plain echo.
func (v shellVars) output(script string) string {
	if c := shellCommands(script); len(c) == 1 && len(c[0]) == 2 && c[0][0] == "echo" {
		return v.expand(c[0][1])
	}
	return unknown
}
