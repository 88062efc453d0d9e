package terraform

import (
	"errors"
	"fmt"
	"path"
	"strings"
)

// writeGitDir makes the checkout a repository without objects, credentials or hooks. It has a remote
// and a commit ID only if the target asks, because the ID differs in every plan.
func (w *workdir) writeGitDir() error {
	if _, err := w.tree.Lstat(".git"); err == nil {
		return nil
	}
	files := map[string]string{".git/HEAD": "ref: refs/heads/main\n"}
	if g := w.t.Git; g != nil {
		files[".git/HEAD"], files[".git/refs/heads/"+g.Branch] = "ref: refs/heads/"+g.Branch+"\n", g.Commit+"\n"
		if len(g.Commit) == 64 {
			files[".git/config"] = "[core]\nrepositoryformatversion = 1\n[extensions]\nobjectformat = sha256\n"
		}
		if g.Remote != "" {
			files[".git/config"] += fmt.Sprintf("[remote \"origin\"]\nurl = \"%s\"\n", strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(g.Remote))
		}
	}
	err := errors.Join(w.tree.MkdirAll(".git/objects", 0o755), w.tree.MkdirAll(".git/refs", 0o755))
	for name, text := range files {
		err = errors.Join(err, w.tree.MkdirAll(path.Dir(name), 0o755), w.tree.WriteFile(name, []byte(text), 0o644))
	}
	return errors.Join(err, ownAsAround(w.tree, ".git"))
}
