package git

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// lockAge is far longer than git holds a lock, except while it packs. A lock file does not name its holder,
// which may be the git of a server that has just been killed.
const lockAge = time.Minute

// clearLocks removes the lock files that killed commands have left in a clone of ours, and reports whether
// there was one.
func (g *runner) clearLocks() (cleared bool) {
	if !g.owned || g.health.packing.Load() > 0 {
		return false
	}
	// Two callers could both see one old lock, and the slower one remove its successor.
	g.health.clearing.Lock()
	defer g.health.clearing.Unlock()
	// Other directories have checkouts, whose files may have any name. What cannot be read or removed, git reports.
	_ = fs.WalkDir(os.DirFS(g.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir() && name != "." && name != "objects" && !strings.HasPrefix(name+"/", "refs/") && !strings.HasPrefix(name, "objects/info"):
			return fs.SkipDir
		case strings.HasSuffix(name, ".lock") && isOld(entry):
			cleared = os.Remove(filepath.Join(g.dir, name)) == nil || cleared
		}
		return nil //nolint:nilerr // see above
	})
	return cleared
}

// isOld includes a time in the future, which a wrong clock has left.
func isOld(entry fs.DirEntry) bool {
	info, err := entry.Info()
	return err == nil && time.Since(info.ModTime()).Abs() > lockAge
}
