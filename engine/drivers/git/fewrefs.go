package git

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// git push matches its refspec against every local ref three times, even if the refspec names an object.

// withoutPackedRefs makes an outbox a git directory that shares everything with the clone but its packed refs, and
// returns the variables that select it. It returns none if git could then act differently.
//
// The push still moves the clone's tracking ref, because a loose ref replaces a packed one.
func (c *Clone) withoutPackedRefs(outbox string, moves []Move) []string {
	// Git could not delete a packed tracking ref. Leases have none.
	deletesTracked := slices.ContainsFunc(moves, func(m Move) bool { return m.New == "" && !strings.HasPrefix(m.Ref, "refs/chant/") })
	// Conditional includes and some extensions depend on the git directory. A relative remote depends on the top.
	if deletesTracked || !c.atTop || hasSetting(c.config, "includeif.", "") || hasSetting(c.config, "extensions.", "") {
		return nil
	}
	share := func(name string) error {
		return os.Symlink(filepath.Join(c.gitDir(), name), filepath.Join(outbox, name))
	}
	err := errors.Join(share("refs"), os.WriteFile(filepath.Join(outbox, "HEAD"), []byte("ref: refs/heads/chant/none\n"), 0o600))
	if _, missing := os.Stat(filepath.Join(c.gitDir(), "logs")); missing == nil {
		err = errors.Join(err, share("logs"))
	}
	if err != nil {
		return nil
	}
	return []string{"GIT_DIR=" + outbox, "GIT_COMMON_DIR=" + c.gitDir()}
}
