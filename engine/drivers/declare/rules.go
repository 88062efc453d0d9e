package declare

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/dlclark/regexp2/v2"

	"github.com/chant-bot/chant/engine/project"
)

// loadRuleFiles reads the files that complete the owners and policies.
func loadRuleFiles(d *project.Declaration, read, readLinked readFunc) error {
	if d.Bot == nil {
		return nil
	}
	for _, r := range d.Bot.Rules {
		if r.CodeOwners == nil {
			continue
		}
		text, found, err := read(r.CodeOwners.File)
		if err == nil && !found {
			return project.Problems{{
				Code: project.CodeInvalid, File: d.File, Field: "x-bot.owners",
				Message: r.CodeOwners.File + " does not exist", Next: "commit it, or correct the codeowners of rule " + r.Name,
			}}
		} else if err != nil {
			return err
		}
		if bytes.Contains(text, []byte{0}) { // UTF-8 keeps its byte order mark, which is part of the rule's hash
			text = UTF8(text)
		}
		if err := r.CodeOwners.Parse(string(text), compileOwnersPattern); err != nil {
			return err
		}
	}
	return loadConftest(d.Bot.Rules, readLinked)
}

// compileOwnersPattern accepts lookahead, as Gitea does. Only such a pattern can take long, and then it
// counts as a match.
func compileOwnersPattern(expr string) (func(file string) bool, error) {
	if re, err := regexp.Compile(expr); err == nil {
		return re.MatchString, nil
	}
	re, err := regexp2.Compile(expr)
	if err != nil {
		return nil, err
	}
	re.MatchTimeout = time.Second
	return func(file string) bool {
		matches, err := re.MatchString(file)
		return matches || err != nil
	}, nil
}

// RuleWarnings describes the rules that select nothing, or that no plan could pass. dir is the workspace's checkout.
func RuleWarnings(dir string, w *project.Workspace) []string {
	return append(project.RuleWarnings(w, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	}), linkWarnings(dir, w.Declaration)...)
}
