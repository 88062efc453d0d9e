package kinds

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// PlanCredentials returns the KEY=VALUE pairs that a step of one kind may have before a gate opens.
// It refuses a pair that would open a withheld file under another name.
func (r Registry) PlanCredentials(kind string, pairs []string) ([]string, error) {
	for _, owner := range r {
		if owner.Name == kind {
			continue
		}
		for _, name := range owner.OwnVariables {
			var files []string
			pairs, files = withhold(name, pairs)
			if alias := variableNaming(files, pairs); alias != "" {
				return nil, engine.Tell(fmt.Errorf("%[1]s opens the same file as %[2]s, which only %[3]s steps get in a plan; "+
					"point %[1]s at a read-only one of its own, or remove %[2]s if you have no such steps", alias, name, owner.Name))
			}
		}
	}
	return pairs, nil
}

// withhold returns the pairs without one variable, and the files that it names.
func withhold(name string, pairs []string) (kept, files []string) {
	for _, pair := range pairs {
		value, withheld := strings.CutPrefix(pair, name+"=")
		if withheld {
			files = append(files, terraform.CredentialPaths(name, value)...)
		} else {
			kept = append(kept, pair)
		}
	}
	return kept, files
}

// variableNaming returns a variable that makes one of the files readable, or "".
func variableNaming(files, pairs []string) string {
	if len(files) == 0 {
		return ""
	}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		for _, path := range terraform.CredentialPaths(key, value) {
			if slices.ContainsFunc(files, func(file string) bool { return opens(path, file) }) {
				return key
			}
		}
	}
	return ""
}

// opens reports whether path is the file, or a directory that holds it.
func opens(path, file string) bool {
	path, pathErr := filepath.EvalSymlinks(path)
	file, fileErr := filepath.EvalSymlinks(file)
	return pathErr == nil && fileErr == nil && within(path, file)
}
