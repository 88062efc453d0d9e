package terraform

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// scan finds the first group of a pattern in the text of certain files.
type scan struct {
	wanted  func(name string) bool
	pattern *regexp.Regexp
}

// moduleCalls finds local module calls by their text, even in comments. Source hash version 1 depends on these
// exact matches. Other code reads configuration with tffiles.
var moduleCalls = scan{isConfig, regexp.MustCompile(`source\s*=\s*"(\.{1,2}(?:/[^"]*)?)"`)}

func isConfig(name string) bool {
	return strings.HasSuffix(name, ".tf") || strings.HasSuffix(name, ".tofu")
}

func varFiles(projectDir string, root project.Root) []string {
	var files []string
	for _, f := range root.VarFiles {
		files = append(files, path.Join(projectDir, root.Dir, f))
	}
	return files
}

// moduleDirs walks local module calls breadth-first from a directory; paths
// are relative to the checkout.
func moduleDirs(checkout fs.FS, start string, scans ...scan) ([]string, error) {
	dirs := []string{start}
	for i := 0; i < len(dirs); i++ {
		sources, err := textMatches(checkout, dirs[i], scans)
		if err != nil {
			return nil, err
		}
		for _, source := range sources {
			dir := path.Join(dirs[i], strings.ReplaceAll(source, "//", "/"))
			if isDir(checkout, dir) && !slices.Contains(dirs, dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs, nil
}

// textMatches runs the scans over the directory's own files. A directory that
// does not exist has no match.
func textMatches(tree fs.FS, dir string, scans []scan) ([]string, error) {
	if !fs.ValidPath(dir) {
		return nil, fmt.Errorf("%s is outside the checkout", dir)
	}
	entries, err := fs.ReadDir(tree, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var found []string
	for _, e := range entries {
		for _, sc := range scans {
			if e.IsDir() || !sc.wanted(e.Name()) {
				continue
			}
			text, err := tffiles.Read(tree, path.Join(dir, e.Name()))
			if err != nil {
				continue // a link out of the checkout, or to nothing
			}
			for _, m := range sc.pattern.FindAllSubmatch(text, -1) {
				found = append(found, string(m[1]))
			}
		}
	}
	return found, nil
}

func isDir(tree fs.FS, dir string) bool {
	if !fs.ValidPath(dir) {
		return false
	}
	info, err := fs.Stat(tree, dir)
	return err == nil && info.IsDir()
}
