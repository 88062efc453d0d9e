package sandbox

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
)

const sha256Config = "[core]\nrepositoryformatversion = 1\n[extensions]\nobjectformat = sha256\n"

// WriteGitDir makes the checkout a git repository without history, credentials or hooks. It adds a remote and a
// commit ID only if the target asks for them, because the ID differs in every plan.
func (r *Runner) WriteGitDir() error {
	if _, err := r.Tree.Lstat(".git"); err == nil {
		return nil
	}
	files := map[string]string{".git/HEAD": "ref: refs/heads/main\n"}
	if g := r.Target.Git; g != nil {
		files[".git/HEAD"] = "ref: refs/heads/" + g.Branch + "\n"
		files[".git/refs/heads/"+g.Branch] = g.Commit + "\n"
		if len(g.Commit) == 64 {
			files[".git/config"] = sha256Config
		}
		if g.Remote != "" {
			files[".git/config"] += fmt.Sprintf("[remote \"origin\"]\nurl = \"%s\"\n", strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(g.Remote))
		}
	}
	if r.Target.Pinned != nil {
		if err := addPinned(files, *r.Target.Pinned); err != nil {
			return err
		}
	}
	err := errors.Join(r.Tree.MkdirAll(".git/objects", 0o755), r.Tree.MkdirAll(".git/refs", 0o755))
	for name, text := range files {
		err = errors.Join(err, r.Tree.MkdirAll(path.Dir(name), 0o755), r.Tree.WriteFile(name, []byte(text), 0o644))
	}
	return errors.Join(err, safefile.InheritOwner(r.Tree, ".git"))
}

// addPinned makes one commit available to git clone.
func addPinned(files map[string]string, pinned engine.Pinned) error {
	files[".git/shallow"] = pinned.Commit + "\n"
	files[".git/refs/heads/chant-pinned"] = pinned.Commit + "\n"
	if len(pinned.Commit) == 64 && files[".git/config"] == "" {
		files[".git/config"] = sha256Config
	}
	for _, name := range []string{"pack-" + pinned.Commit + ".pack", "pack-" + pinned.Commit + ".idx"} {
		data, err := os.ReadFile(filepath.Join(pinned.Pack, name))
		if err != nil {
			return err
		}
		files[".git/objects/pack/"+name] = string(data)
	}
	return nil
}
