package pipeline

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Applying is a generated workflow that starts its own applies, with the flags of its comment job.
type Applying struct {
	File, Dir                         string
	Forge, Env, Branch, Gate, Project string
	RequireReview                     bool
	// Scheduled means that the comment job also runs on a schedule. Earlier versions have none.
	Scheduled bool
}

var commentCommand = regexp.MustCompile(`(?m)^ +run: (chant ci run comment .*)$`)

// FindApplying reads a repository's generated workflows.
func FindApplying(repository fs.FS) ([]Applying, error) {
	files, err := ForgeFiles(repository)
	var found []Applying
	for _, f := range files {
		header, _ := HeaderOf(f.Text)
		command := commentCommand.FindStringSubmatch(f.Text)
		if header.Command == "" || command == nil || !strings.Contains(f.Text, "run: chant ci run apply ") {
			continue
		}
		words, err := Split(command[1])
		if err != nil {
			return nil, fmt.Errorf("%s: %w; regenerate it", f.Path, err)
		}
		value := func(name string) string {
			if i := slices.Index(words[:len(words)-1], name); i >= 0 {
				return words[i+1]
			}
			return ""
		}
		if isReadBy(value("--forge"), f.Path) {
			found = append(found, Applying{
				File: path.Base(f.Path), Dir: header.Dir, Forge: value("--forge"), Env: value("--env"), Branch: value("--branch"),
				Gate: value("--gate"), Project: value("--member"), RequireReview: slices.Contains(words, "--require-review"),
				Scheduled: strings.Contains(f.Text, "\n  schedule:\n"),
			})
		}
	}
	return found, err
}
