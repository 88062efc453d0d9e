package declare

// This file reads .env files. Unlike the common libraries, it never expands variables and
// never quotes a value in an error, because the values are credentials.

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// DotenvVariable is one assignment and the line where it starts.
type DotenvVariable struct {
	Name, Value string
	Line        int
}

// DotenvError is a line that cannot be read.
type DotenvError struct {
	Line   int
	Reason string
}

func (e *DotenvError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

var (
	assignment   = regexp.MustCompile(`^(export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*=`)
	comment      = regexp.MustCompile(`[ \t]#.*`)
	quoted       = regexp.MustCompile(`^(?s:'([^']*)'|"((?:[^"\\]|\\.)*)")`)
	afterQuote   = regexp.MustCompile(`^;?[ \t]*(#.*)?$`)
	substitution = regexp.MustCompile(`(^|[^\\])\$\{\w+[^}]*\}|^\$[A-Z_][A-Z0-9_]*(/|$)|^\$\(.*\)$`)
	escapes      = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\"`, `"`, `\\`, `\`, `\$`, "$", "\\\n", "")
	lineEnds     = strings.NewReplacer("\r\n", "\n", "\r", "\n")

	errSubstitution = errors.New("variables and commands are not expanded; write the value out, or use single quotes for a literal $")
)

// ParseDotenv returns the assignments in order. The error is a *DotenvError.
func ParseDotenv(data []byte) ([]DotenvVariable, error) {
	text := lineEnds.Replace(string(UTF8(data)))
	if before, _, found := strings.Cut(text, "\x00"); found {
		return nil, &DotenvError{Line: 1 + strings.Count(before, "\n"), Reason: "the file is not UTF-8 text; save it as UTF-8"}
	}
	var out []DotenvVariable
	for line := 1; text != ""; {
		v, rest, err := next(text)
		if err != nil {
			return nil, &DotenvError{Line: line, Reason: err.Error()}
		}
		v.Line = line
		if v.Name != "" {
			out = append(out, v)
		}
		line += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
	}
	return out, nil
}

// next reads one assignment, comment or empty line.
func next(text string) (v DotenvVariable, rest string, err error) {
	text = strings.TrimLeftFunc(text, func(r rune) bool { return r == '\ufeff' || r != '\n' && unicode.IsSpace(r) })
	line, rest, _ := strings.Cut(text, "\n")
	if line == "" || line[0] == '#' {
		return v, rest, nil
	}
	m := assignment.FindStringSubmatch(line)
	if m == nil {
		return v, "", errors.New("want NAME=VALUE; put a value of several lines in quotes")
	}
	v.Name = m[2]
	if value := strings.TrimLeft(text[len(m[0]):], " \t"); strings.IndexAny(value, `'"`) == 0 {
		v.Value, rest, err = quotedValue(value)
	} else {
		v.Value, err = bareValue(line[len(m[0]):], m[1] != "")
	}
	if err == nil && (!utf8.ValidString(v.Value) || strings.Contains(v.Value, "\x00")) {
		err = errors.New("the value is not UTF-8 text; save the file as UTF-8")
	}
	return v, rest, err
}

func bareValue(text string, exported bool) (string, error) {
	value := strings.TrimSpace(comment.ReplaceAllString(text, ""))
	switch {
	case substitution.MatchString(value):
		return "", errSubstitution
	case strings.IndexAny(value, "“”„‘’") == 0:
		return "", errors.New(`the value starts with a typographic quote; use " or '`)
	case exported && strings.ContainsAny(value, " \t;\\"):
		return "", errors.New("a shell would read this value differently; put it in quotes, one variable per line")
	}
	return value, nil
}

func quotedValue(text string) (value, rest string, err error) {
	m := quoted.FindStringSubmatch(text)
	if m == nil {
		return "", "", errors.New("the quote is never closed; close it")
	}
	tail, rest, _ := strings.Cut(text[len(m[0]):], "\n")
	switch {
	case !afterQuote.MatchString(tail):
		return "", "", errors.New("text follows the closing quote; put the whole value in one pair of quotes")
	case substitution.MatchString(m[2]):
		return "", "", errSubstitution
	}
	return m[1] + escapes.Replace(m[2]), rest, nil
}
