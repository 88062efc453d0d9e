package project

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// CodeOwners is a CODEOWNERS file. With Regexp it is read as Forgejo does, and otherwise as GitHub and GitLab do.
type CodeOwners struct {
	File   string `json:"file"`
	Regexp bool   `json:"regexp,omitempty"`

	entries []ownersEntry
}

type ownersEntry struct {
	Section string
	Count   int
	Owners  []string // such as @alice and @org/team

	pattern           string
	regexp            *regexp.Regexp
	negated, advisory bool
}

var (
	sectionLine = regexp.MustCompile(`^(\^?)(\[[^\]]+\])(?:\[(\d+)\])?(\s.*)?$`)
	patternLine = regexp.MustCompile(`^(!?)((?:\\.|\S)+)(.*)$`)
)

// Parse reads the file's content. The error is Problems.
func (c *CodeOwners) Parse(text string) error {
	r := &reader{code: CodeInvalid, file: c.File}
	var section ownersEntry
	for i, line := range strings.Split(strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if m := sectionLine.FindStringSubmatch(line); m != nil && !c.Regexp {
			section = ownersEntry{Section: strings.ToLower(m[2]), advisory: m[1] != "", Owners: ownersIn(m[4])}
			section.Count, _ = strconv.Atoi(m[3])
			continue
		}
		m, e := patternLine.FindStringSubmatch(line), section
		e.negated, e.pattern = m[1] != "", strings.NewReplacer(`\ `, " ", `\#`, "#", `\\`, `\`).Replace(m[2])
		if owners := ownersIn(m[3]); len(owners) > 0 {
			e.Owners = owners
		}
		if c.Regexp {
			var err error
			if e.regexp, err = regexp.Compile("^" + e.pattern + "$"); err != nil {
				r.fail(i+1, "", `correct it, or set "syntax": "glob"`, "%q is not a regular expression", e.pattern)
			}
		}
		c.entries = append(c.entries, e)
	}
	return r.problems.Err()
}

func ownersIn(text string) []string {
	text, _, _ = strings.Cut(strings.ToLower(text), "#")
	return slices.Sorted(strings.FieldsSeq(text))
}

// of returns the owners of a directory's main.tf: those of each section's last matching line or,
// with regular expressions, of all matching lines together.
func (c *CodeOwners) of(dir string) (found []ownersEntry) {
	for _, e := range c.entries {
		if e.advisory || !e.matches(path.Join(dir, "main.tf")) {
			continue
		}
		switch i := slices.IndexFunc(found, func(f ownersEntry) bool { return f.Section == e.Section }); {
		case i < 0:
			found = append(found, e)
		case c.Regexp:
			found[i].Owners = slices.Compact(slices.Sorted(slices.Values(slices.Concat(found[i].Owners, e.Owners))))
		case !found[i].negated:
			found[i] = e
		}
	}
	return slices.DeleteFunc(found, func(e ownersEntry) bool { return len(e.Owners) == 0 || e.negated && !c.Regexp })
}

func (e ownersEntry) matches(file string) bool {
	if e.regexp != nil {
		return e.regexp.MatchString(file) != e.negated
	}
	glob := strings.Trim(e.pattern, "/")
	if glob == "" {
		return true
	}
	if !strings.Contains(strings.TrimSuffix(e.pattern, "/"), "/") {
		glob = "**/" + glob
	}
	return MatchGlob(glob, file) || !strings.HasSuffix(e.pattern, "/*") && MatchGlob(glob+"/**", file)
}
