package git

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// lockAge is the age from which a lock file counts as abandoned. Git holds one far more briefly, except while it
// packs. The file does not name its holder, so age is the only sign.
const lockAge = time.Minute

// clearLocks removes the abandoned lock files of an owned clone, and reports whether it found one.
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

// isOld reports whether a file's time is more than lockAge away. A time in the future counts, because a wrong
// clock can leave one.
func isOld(entry fs.DirEntry) bool {
	info, err := entry.Info()
	return err == nil && time.Since(info.ModTime()).Abs() > lockAge
}
