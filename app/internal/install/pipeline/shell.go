package pipeline

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w./@:,=+-]+$`)

func shellQuote(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func flag(name, value string) string { return when(value != "", " "+name+" "+shellQuote(value)) }

func when(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// Split splits a command line into words. It reads quotes and backslashes, and refuses other shell syntax.
func Split(line string) ([]string, error) {
	var words []string
	var word []rune
	var quote rune
	var started, escaped bool
	for _, c := range line + " " {
		switch {
		case escaped:
			if quote != 0 && !strings.ContainsRune("$`\"\\", c) {
				word = append(word, '\\')
			}
			word, escaped = append(word, c), false
		case quote != 0 && c == quote:
			quote = 0
		case quote == '\'':
			word = append(word, c)
		case c == '\\':
			escaped, started = true, true
		case c == '$' || c == '`' || quote == 0 && strings.ContainsRune("|&;<>()*?\n", c):
			return nil, fmt.Errorf("%q needs a shell, and generators run without one; put it in single quotes, or use a script", c)
		case quote == 0 && (c == '\'' || c == '"'):
			quote, started = c, true
		case quote != 0 || c != ' ' && c != '\t':
			word, started = append(word, c), true
		case started:
			words, word, started = append(words, string(word)), nil, false
		}
	}
	if started || len(words) == 0 {
		return nil, errors.New("the command is incomplete; check its quotes")
	}
	return words, nil
}
