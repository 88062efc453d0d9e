package cli

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/comments/redact"
)

// showGroup leaves a group's generated root in its project's directory, ignored by git.
func (term printer) showGroup(c *checkout, projectDir, group, text string) {
	top, err := os.OpenRoot(c.top) // a pull request may make the directory a link
	if err == nil {
		defer top.Close()
		dir := filepath.Join(projectDir, ".chant-compose", group)
		err = errors.Join(top.RemoveAll(dir), top.MkdirAll(dir, 0o700),
			top.WriteFile(filepath.Join(dir, ".gitignore"), []byte("*\n"), 0o600), top.WriteFile(filepath.Join(dir, "main.tf"), []byte(redact.Text(text)), 0o600))
	}
	if err != nil {
		term.warnf("the generated root of group %s is not saved: %v", group, err)
	}
}
