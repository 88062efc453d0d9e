package project

import (
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// CodeOwners is a CODEOWNERS file. With Regexp it is read as Forgejo does, and otherwise as GitHub or GitLab does.
type CodeOwners struct {
	File   string `json:"file"`
	Regexp bool   `json:"regexp,omitempty"`

	gitLab  bool   // a path without a leading slash matches at any depth
	sum     string // of the content
	entries []ownersEntry
	index   map[string][]int // see indexEntries
	// unusable are the warnings about lines that do not do what they seem to.
	unusable Problems
}

// Lists returns the owners of each line that requires an approval.
func (c *CodeOwners) Lists() (all [][]string) {
	for _, e := range c.entries {
		if !e.advisory {
			all = append(all, e.Owners)
		}
	}
	return all
}

type ownersEntry struct {
	Section string
	Count   int
	Owners  []string // such as @alice and @org/team

	line              int
	pattern           string
	expression        func(file string) bool // nil for a glob
	anyCase           func(file string) bool // expression, ignoring case
	negated, advisory bool
}

var (
	sectionLine = regexp.MustCompile(`^(\^?)(\[[^\]]+\])(?:\[(\d+)\])?(\s.*)?$`)
	patternLine = regexp.MustCompile(`^(!?)((?:\\.|\S)+)(.*)$`)
	ownerName   = regexp.MustCompile(`^@[\w.-]+(/[\w.-]+)*$`)
	// likeExpression matches a glob that looks like a regular expression. It does not match the common globs for dotfiles,
	// or names such as main.*.
	likeExpression = regexp.MustCompile(`^\^|\$$|\(.*\|.*\)|[^/*]/\.[*+]$`)
)

// Parse reads the file's content. The error is Problems.
func (c *CodeOwners) Parse(text string, compile func(expr string) (matches func(string) bool, _ error)) error {
	r := &reader{code: CodeInvalid, file: c.File}
	c.sum = fmt.Sprintf("%.16x", sha256.Sum256([]byte(text)))
	if strings.ContainsRune(text, 0) {
		r.fail(0, "", "save it as UTF-8", "is not UTF-8 text")
		return r.problems.Err()
	}
	var section ownersEntry
	budget := maxExpressions
	for i, line := range strings.Split(strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		if line = c.plainLine(i+1, line); line == "" {
			continue
		}
		if m := sectionLine.FindStringSubmatch(line); m != nil && !c.Regexp {
			c.gitLab = c.gitLab || !c.forGitHub()
			section = ownersEntry{Section: strings.ToLower(m[2]), advisory: m[1] != "", Owners: c.ownersIn(i+1, m[4])}
			section.Count, _ = strconv.Atoi(m[3])
			c.addSection(&section)
			continue
		}
		m, e := patternLine.FindStringSubmatch(line), section
		e.line = i + 1
		e.negated, e.pattern = m[1] != "", strings.NewReplacer(`\ `, " ", `\#`, "#", `\\`, `\`).Replace(m[2])
		if owners := c.ownersIn(i+1, m[3]); len(owners) > 0 {
			e.Owners = owners
		}
		if c.Regexp {
			if budget -= expandedSize(e.pattern); budget < 0 {
				r.fail(i+1, "", "use fewer or smaller {n} repetitions", "the regular expressions exceed the limit of %d characters with their repetitions written out", maxExpressions)
				break
			}
			var err error
			expression := "^" + strings.TrimPrefix(e.pattern, "/") + "$"
			e.expression, err = compile(expression)
			if err == nil {
				e.anyCase, err = compile("(?i)" + expression)
			}
			if err != nil {
				r.fail(i+1, "", `correct it, or set "syntax": "glob"`, "%q is not a regular expression", e.pattern)
			}
		}
		if c.usable(i+1, e) {
			c.entries = append(c.entries, e)
		}
	}
	c.index = indexEntries(c.entries)
	return r.problems.Err()
}

// maxExpressions bounds the memory of a file's compiled expressions.
const maxExpressions = 2_000_000

var repeatCount = regexp.MustCompile(`(\d+),?\}`)

// expandedSize estimates from above how large a regular expression is once its repetitions are written out. Go refuses
// more than 1000 copies.
func expandedSize(expression string) int {
	const most = 1000
	copies := 1
	for _, m := range repeatCount.FindAllStringSubmatch(expression, -1) {
		n, _ := strconv.Atoi(m[1])
		copies = min(most, copies*min(most, max(n, 1)))
	}
	return len(expression) * copies
}

// OnGitLab returns the file as it is read in a repository on GitLab.
func (c *CodeOwners) OnGitLab() *CodeOwners {
	own := *c
	own.gitLab = c.gitLab || !c.forGitHub()
	return &own
}

func (c *CodeOwners) forGitHub() bool { return path.Dir(c.File) == ".github" }

func (c *CodeOwners) warn(line int, next, format string, args ...any) {
	if !c.unusable.Full() {
		c.unusable = append(c.unusable, Problem{Code: CodeInvalid, File: c.File, Line: line, Message: fmt.Sprintf(format, args...), Next: next})
	}
}

// plainLine strips the invisible characters that pasting can bring into a line. It returns "" for a comment.
func (c *CodeOwners) plainLine(number int, line string) string {
	var odd rune
	line = strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			odd = r
			return -1
		case unicode.IsSpace(r) && r != ' ' && r != '\t':
			odd = r
			return ' '
		}
		return r
	}, line))
	if line == "" || line[0] == '#' {
		return ""
	}
	if odd != 0 {
		c.warn(number, "type the line again with ordinary spaces", "has the invisible character %U, so the forge may ignore this line, which chant enforces", odd)
	}
	return line
}

// addSection adds a GitLab section. If any heading of that name is required, the whole section is.
func (c *CodeOwners) addSection(section *ownersEntry) {
	for i := range c.entries {
		if e := &c.entries[i]; e.Section == section.Section {
			section.advisory, section.Count = section.advisory && e.advisory, max(section.Count, e.Count)
			e.advisory, e.Count = section.advisory, section.Count
		}
	}
}

func (c *CodeOwners) ownersIn(line int, text string) []string {
	text, _, _ = strings.Cut(strings.ToLower(text), "#")
	owners := slices.Compact(slices.Sorted(strings.FieldsSeq(text)))
	if i := slices.IndexFunc(owners, func(owner string) bool { return !ownerName.MatchString(owner) }); i >= 0 {
		c.warn(line, `write owners as @user or @org/team with spaces between them, and a space in a path as "\ "`, "nobody can approve as %q", owners[i])
	}
	return owners
}

// usable reports whether a line can have an effect, and records a warning if not.
func (c *CodeOwners) usable(line int, e ownersEntry) bool {
	switch {
	case c.Regexp && len(e.Owners) == 0:
		c.warn(line, "add one, or remove the line", "%q has no owner", e.pattern)
	case c.Regexp && strings.HasSuffix(e.pattern, "/") && !e.negated:
		c.warn(line, `end it with .* to match a directory, or set "syntax": "glob"`, "the regular expression %q matches no file", e.pattern)
	case strings.HasPrefix(e.pattern, `"`) || strings.HasPrefix(e.pattern, "'"):
		c.warn(line, `remove them, and write a space as "\ "`, "the quotes of %s are read as a part of the path", e.pattern)
		return true
	case c.Regexp:
		return true
	case e.negated && c.forGitHub():
		c.warn(line, "list the path without an owner instead", "GitHub has no exclusions, so this line is ignored")
	case strings.HasPrefix(e.pattern, "@"):
		c.warn(line, "start the line with a path, or with * for all files", "%q is read as a path", e.pattern)
		return true
	case strings.HasPrefix(e.pattern, "./") || strings.ContainsAny(e.pattern, `[{\`):
		c.warn(line, "write a path from the top of the repository, with /; only *, ** and ? are wildcards", "%q is read as a literal path", e.pattern)
		return true
	case likeExpression.MatchString(e.pattern):
		c.warn(line, `end a directory with /, or set "syntax": "regexp"`, "%q is read as a glob, not as a regular expression", e.pattern)
		return true
	default:
		return true
	}
	return false
}

// ofRoot returns the CODEOWNERS lines that apply to a directory's main.tf, whether or not that file exists.
func (c *CodeOwners) ofRoot(dir string) []ownersEntry { return c.of(path.Join(dir, "main.tf")) }

// of returns the CODEOWNERS lines that apply to a file, each of which needs the approval of one of its owners: every
// matching regular expression, or the last matching glob of each section. A line that matches only if case is ignored adds
// its owners, and never replaces others.
func (c *CodeOwners) of(file string) []ownersEntry {
	var exact, anyCase []ownersEntry
	for _, at := range c.candidates(file) {
		switch e := c.entries[at]; {
		case e.advisory:
		case c.matches(e, file):
			exact = append(exact, e)
			anyCase = append(anyCase, e)
		case c.matchesInAnyCase(e, file):
			anyCase = append(anyCase, e)
		}
	}
	if c.Regexp {
		return withDistinctOwners(anyCase)
	}
	return withDistinctOwners(slices.Concat(lastOfEachSection(exact), lastOfEachSection(anyCase)))
}

// lastOfEachSection returns the last matching line of each section, except in a section that excludes the file.
func lastOfEachSection(matching []ownersEntry) (last []ownersEntry) {
	for _, e := range matching {
		switch i := slices.IndexFunc(last, func(other ownersEntry) bool { return other.Section == e.Section }); {
		case i < 0:
			last = append(last, e)
		case !last[i].negated:
			last[i] = e
		}
	}
	return slices.DeleteFunc(last, func(e ownersEntry) bool { return e.negated })
}

func withDistinctOwners(entries []ownersEntry) (distinct []ownersEntry) {
	for _, e := range entries {
		same := func(other ownersEntry) bool {
			return other.Section == e.Section && slices.Equal(other.Owners, e.Owners)
		}
		if len(e.Owners) > 0 && !slices.ContainsFunc(distinct, same) {
			distinct = append(distinct, e)
		}
	}
	return distinct
}

// matchesInAnyCase reports whether a line matches a file if case is ignored. It is false for an exclusion, because that
// would exempt more files from review.
func (c *CodeOwners) matchesInAnyCase(e ownersEntry, file string) bool {
	switch {
	case e.negated:
		return false
	case e.anyCase != nil:
		return e.anyCase(file)
	}
	e.pattern = strings.ToLower(e.pattern)
	return c.matches(e, strings.ToLower(file))
}

func (c *CodeOwners) matches(e ownersEntry, file string) bool {
	if e.expression != nil {
		return e.expression(file) != e.negated
	}
	glob := strings.Trim(e.pattern, "/")
	if glob == "" {
		return true
	}
	if e.pattern[0] != '/' && (c.gitLab || !strings.Contains(glob, "/")) {
		glob = "**/" + glob
	}
	return MatchGlob(glob, file) || !strings.HasSuffix(e.pattern, "/*") && MatchGlob(glob+"/**", file)
}
