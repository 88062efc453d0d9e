package modules

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Downloads hashes each package whose key starts with prefix. Init names a package's
// directory after the key of the call that fetched it, such as vpc.subnets.
func (im Installed) Downloads(prefix string) ([]plans.Download, error) {
	dir := path.Join(im.Rel, layout.DataDir, "modules")
	if _, err := im.Tree.Lstat(dir); err != nil {
		return nil, nil //nolint:nilerr // the root calls no module
	}
	packages, err := fs.ReadDir(im.Tree.FS(), dir)
	var found []plans.Download
	for _, p := range packages {
		key, wanted := strings.CutPrefix(p.Name(), prefix)
		if !wanted || p.Type().IsRegular() {
			continue
		}
		content, err := HashFiles(im.Tree, path.Join(dir, p.Name()), func(string) bool { return false })
		if err != nil {
			return nil, err
		}
		found = append(found, plans.Download{Name: "module." + strings.ReplaceAll(key, ".", ".module."), Content: content})
	}
	return found, err
}

// HashFiles hashes the names and contents below dir. It follows no link.
func HashFiles(tree *os.Root, dir string, skip func(name string) bool) (string, error) {
	sum := sha256.New()
	visit := func(name string, e fs.DirEntry, err error) error {
		switch ignored := err == nil && (e.Name() == ".git" || skip(name)); {
		case ignored && e.IsDir():
			return fs.SkipDir
		case ignored || err != nil || e.IsDir():
			return err
		}
		content, err := hashFile(tree, name, e)
		fmt.Fprintf(sum, "%q %q\n", strings.TrimPrefix(name, dir), content)
		return err
	}
	info, err := tree.Lstat(dir)
	if err == nil && info.IsDir() {
		err = fs.WalkDir(tree.FS(), dir, visit)
	} else if err == nil { // init links a module that is on this machine
		err = visit(dir, fs.FileInfoToDirEntry(info), nil)
	}
	return fmt.Sprintf("%s%x", plans.HashPrefix, sum.Sum(nil)), err
}

func hashFile(tree *os.Root, name string, e fs.DirEntry) (string, error) {
	if e.Type()&fs.ModeSymlink != 0 {
		target, err := tree.Readlink(name)
		return "link " + target, err
	}
	return HashContent(tree, name)
}

// HashContent returns the SHA-256 of a regular file, in hex.
func HashContent(tree *os.Root, name string) (string, error) {
	f, err := safefile.OpenRegular(tree, name)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}
