package project

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// StackDir is the directory in which a Terragrunt stack generates its units.
const StackDir = ".terragrunt-stack"

// pathPattern is a glob whose wildcards can have names, as in "infra/{app}/{env}.tfvars".
type pathPattern []segment

// segment is one part of a pathPattern: a literal, a wildcard for one name, or, if many is set, one for several.
type segment struct {
	literal string
	exact   *regexp.Regexp // nil matches any name
	many    bool
	parts   []string
}

var (
	patternToken = regexp.MustCompile(`\{[A-Za-z_]\w*\}|.`)
	wholeSegment = regexp.MustCompile(`^(?:\*\*?|\{([A-Za-z_]\w*)(\.\.\.)?\})$`)
)

const maxOpenSegments = 3

func parsePathPattern(text string) (pathPattern, error) {
	var p pathPattern
	open := 0
	for name := range strings.SplitSeq(text, "/") {
		s, err := parseSegment(name)
		if err != nil {
			return nil, err
		}
		if p = append(p, s); s.many {
			open++
		}
	}
	if open > maxOpenSegments {
		return nil, fmt.Errorf("use at most %d of ** and {name...}", maxOpenSegments)
	}
	return p, nil
}

func parseSegment(name string) (segment, error) {
	if m := wholeSegment.FindStringSubmatch(name); m != nil {
		return segment{many: name == "**" || m[2] != "", parts: strings.Fields(m[1])}, nil
	}
	switch {
	case name == "" || name == "." || name == ".." || strings.Contains(name, `\`):
		return segment{}, errors.New("write a clean path below the directory of this file, with /")
	case strings.Contains(name, "**") || strings.Contains(name, "...}"):
		return segment{}, errors.New("** and {name...} must be a whole path segment")
	case !strings.ContainsAny(name, "*?{}[]"):
		return segment{literal: name}, nil
	}
	var s segment
	expression := "^"
	for _, token := range patternToken.FindAllString(name, -1) {
		switch {
		case token == "*":
			expression += ".*"
		case token == "?":
			expression += "."
		case len(token) == 1 && strings.ContainsAny(token, "{}[]"):
			return s, errors.New("only *, ?, **, {name} and {name...} are special")
		case token[0] == '{':
			expression, s.parts = expression+"(.+)", append(s.parts, strings.Trim(token, "{}"))
		default:
			expression += regexp.QuoteMeta(token)
		}
	}
	var err error
	s.exact, err = regexp.Compile(expression + "$")
	return s, err
}

// parts returns the names of the pattern's wildcards in order, each once.
func (p pathPattern) parts() (names []string) {
	for _, s := range p {
		for _, name := range s.parts {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// namesFiles reports whether the pattern can match files. It cannot if its last segment is only a wildcard, which would
// also match a README.
func (p pathPattern) namesFiles() bool {
	return len(p) > 0 && (p[len(p)-1].literal != "" || p[len(p)-1].exact != nil)
}

// admits reports whether a segment can match a name. A wildcard never matches a directory that cannot hold roots.
func (s segment) admits(name string) bool {
	switch {
	case s.literal != "":
		return s.literal == name
	case name == StackDir:
		return s.many
	case name[0] == '.', name == "modules", name == "node_modules", name == "vendor":
		return false
	}
	return s.exact == nil || s.exact.MatchString(name)
}

// match returns the value of each part. A part that appears twice must have one value.
func (p pathPattern) match(names []string) (values map[string]string, ok bool) {
	if len(p) == 0 {
		if len(names) > 0 {
			return nil, false
		}
		return map[string]string{}, true
	}
	s, most := p[0], 0
	for most < len(names) && (s.many || most == 0) && s.admits(names[most]) {
		most++
	}
	for n := most; n > 0 || n == 0 && s.many && len(s.parts) == 0; n-- {
		if rest, ok := p[1:].match(names[n:]); ok && s.bind(strings.Join(names[:n], "/"), rest) {
			return rest, true
		}
	}
	return nil, false
}

func (s segment) bind(text string, values map[string]string) bool {
	found := []string{text}
	if s.exact != nil {
		found = s.exact.FindStringSubmatch(text)[1:]
	}
	for i, name := range s.parts {
		if other, bound := values[name]; bound && other != found[i] {
			return false
		}
		values[name] = found[i]
	}
	return true
}

// reaches reports whether a match can be at or below a directory.
func (p pathPattern) reaches(names []string) bool {
	switch {
	case len(p) == 0 || len(names) == 0:
		return len(names) == 0
	case p[0].many:
		return p[1:].reaches(names) || p[0].admits(names[0]) && p.reaches(names[1:])
	}
	return p[0].admits(names[0]) && p[1:].reaches(names[1:])
}

func segmentsOf(name string) []string {
	if name == "." {
		return nil
	}
	return strings.Split(name, "/")
}

// keyOf returns a map key that is equal for equal sets of values.
func keyOf(values map[string]string) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(values)) {
		b.WriteString(values[name] + "\x00")
	}
	return b.String()
}
