package exercise

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// contents has the files that show whether a repository is a scratch one or in use.
type contents struct {
	login, defaultBranch string
	credentials          bool
	branches             []string
	// files are the entries at the top of the default branch and in rootDir. Only those that an exercise writes have their text.
	files map[string][]byte
}

// refusal says why the repository must not be exercised, or returns "".
func (c contents) refusal() string {
	if c.credentials {
		return "the server has credentials for it"
	}
	own := rootFiles("")
	maps.Copy(own, declarationFiles(c.login, c.defaultBranch))
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		text := runID.ReplaceAll(c.files[name], []byte(`"run-"`))
		switch {
		case slices.Contains([]string{"readme", "readme.md", "readme.txt", "license", ".gitignore"}, strings.ToLower(name)):
		case own[name] == nil:
			return "it contains " + name
		case !bytes.Equal(text, own[name]):
			return "its " + name + " is not the one that this exercise writes"
		}
	}
	for _, branch := range c.branches {
		switch {
		case branch == ledger.Branch && c.files[workspaceFile] == nil:
			return "it has a ledger, so chant has worked in it"
		case branch != c.defaultBranch && !strings.HasPrefix(branch, "chant/"):
			return "it has the branch " + branch
		}
	}
	return ""
}
