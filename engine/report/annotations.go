package report

// This file finds the files and lines in the errors of a plan. It reads the text that the
// note shows, in which secrets are already masked.

import (
	"cmp"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// Annotation is an error at a line of a file. Path is relative to the repository.
type Annotation struct {
	Path            string
	Line            int
	Summary, Detail string
}

var (
	// command matches the start of an error from init or plan. The output of hooks can look like Terraform's, but its
	// paths are relative to another directory.
	command  = regexp.MustCompile(`\b(?:(?:terraform|tofu) init|(?:terraform|tofu|terragrunt) plan) exited with \d+: `)
	heading  = regexp.MustCompile(`(?m)^(Error|Warning): (.+)$`)
	location = regexp.MustCompile(`^\n+(?:  with .*\n)?  on (.+?) line ([1-9]\d{0,8})\b`)
)

// Annotations returns the errors in some reports, in order. Roots and environments that share a module repeat
// its errors, so it returns one for each line and summary.
func Annotations(reports []Report) (all []Annotation) {
	seen := map[Annotation]bool{}
	for _, r := range reports {
		for _, m := range r.Members {
			for _, e := range parse(m.Error) {
				key := Annotation{Path: e.Path, Line: e.Line, Summary: e.Summary}
				if !seen[key] {
					all = append(all, e)
				}
				seen[key] = true
			}
		}
	}
	return all
}

func parse(text string) (all []Annotation) {
	text, _ = SplitAdvice(text)
	parts := command.Split(text, 2)
	if len(parts) < 2 {
		return nil
	}
	bodies := heading.Split("\n"+parts[1]+"\n", -1)[1:]
	for i, head := range heading.FindAllStringSubmatch(parts[1], -1) {
		at := location.FindStringSubmatch(bodies[i])
		if head[1] != "Error" || at == nil || !inRepository(at[1]) {
			continue
		}
		line, _ := strconv.Atoi(at[2]) // the pattern admits only numbers that fit
		_, detail, _ := strings.Cut(bodies[i][len(at[0]):], "\n\n")
		all = append(all, Annotation{Path: at[1], Line: line, Summary: head[2], Detail: cmp.Or(strings.TrimSpace(detail), head[2])})
	}
	return all
}

func inRepository(name string) bool {
	outside := path.IsAbs(name) || strings.HasPrefix(name, "../") || strings.HasPrefix(name, "<")
	return !outside && name == path.Clean(name) && !strings.Contains("/"+name, "/.terraform/")
}
