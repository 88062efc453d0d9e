// Package refglob matches ref names against the patterns of the forges' protection rules.
package refglob

import (
	"regexp"
	"strings"
)

// GitHub matches like Ruby's fnmatch with FNM_PATHNAME: only "**/" crosses a slash.
func GitHub(pattern, name string) bool {
	return match(pattern, name, `\*\*/`, `(.*/)?`, `\*`, `[^/]*`, `\?`, `[^/]`, `\[!`, `[^`, `\[`, `[`, `\]`, `]`)
}

// GitLab has one wildcard, which crosses slashes.
func GitLab(pattern, name string) bool { return match(pattern, name, `\*`, `.*`) }

// ForgejoBranch matches a branch rule, in which "**" crosses slashes and "*" does not.
func ForgejoBranch(pattern, name string) bool { return forgejo(pattern, name, `[^/]`) }

// ForgejoTag matches a tag rule: a glob without separators, or a regular expression between slashes.
func ForgejoTag(pattern, name string) bool {
	if len(pattern) > 2 && pattern[0] == '/' && strings.HasSuffix(pattern, "/") {
		ok, err := regexp.MatchString(pattern[1:len(pattern)-1], name)
		return ok && err == nil
	}
	return forgejo(pattern, name, `.`)
}

func forgejo(pattern, name, char string) bool {
	pairs := []string{`\*\*`, `.*`, `\*`, char + `*`, `\?`, char, `\[!`, `[^`, `\[`, `[`, `\]`, `]`}
	if strings.Contains(pattern, "{") {
		pairs = append(pairs, `\{`, `(`, `\}`, `)`, `,`, `|`)
	}
	return match(pattern, name, pairs...)
}

// match turns the quoted pattern into a regular expression by pairs of replacements.
func match(pattern, name string, pairs ...string) bool {
	ok, err := regexp.MatchString("^(?:"+strings.NewReplacer(pairs...).Replace(regexp.QuoteMeta(pattern))+")$", name)
	return ok && err == nil
}
