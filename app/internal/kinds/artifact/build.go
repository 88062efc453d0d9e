package artifact

import (
	"archive/zip"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// object is a built artifact and its place.
type object struct {
	Name   string `json:"name"`
	Region string `json:"region"`
	Bucket string `json:"bucket"`
	Key    string `json:"key"`
	SHA256 string `json:"sha256"`
}

func (o object) uri() string { return "s3://" + o.Bucket + "/" + o.Key }

func (o object) outputs() map[string]engine.Output {
	values := map[string]digest.Value{"digest": digest.StringOf("sha256:" + o.SHA256)}
	if o.Bucket != "" {
		values["key"], values["uri"] = digest.StringOf(o.Key), digest.StringOf(o.uri())
	}
	return map[string]engine.Output{"publish": {Value: digest.ObjectOf(values)}}
}

// build writes a step's artifact to w.
func build(t engine.Target, w io.Writer) (object, error) {
	projectDir, err := filepath.Rel(t.Worktree, t.ProjectDir)
	if err != nil {
		return object{}, err
	}
	s, err := parse(filepath.ToSlash(projectDir), t.Input)
	if err != nil {
		return object{}, engine.Tell(err)
	}
	root, err := os.OpenRoot(t.Worktree) // follows no link out of the checkout
	if err != nil {
		return object{}, err
	}
	defer root.Close()
	sum, write := sha256.New(), copyFile
	if s.zipped {
		write = writeZip
	}
	if err := write(io.MultiWriter(w, sum), root.FS(), s.source); err != nil {
		return object{}, engine.Tell(fmt.Errorf("building %s: %w", s.name, err))
	}
	o := object{Name: s.name, Region: s.region, Bucket: s.bucket, SHA256: hex.EncodeToString(sum.Sum(nil))}
	o.Key = path.Join("/", s.prefix, t.Instance, o.SHA256, s.name)[1:]
	return o, nil
}

func copyFile(w io.Writer, repo fs.FS, name string) error {
	f, err := repo.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}

func writeZip(w io.Writer, repo fs.FS, source string) error {
	archive := zip.NewWriter(w)
	return errors.Join(addToZip(archive, repo, source, "", nil), archive.Close())
}

// addToZip adds a file or a directory under a name, in sorted order, and follows links.
func addToZip(archive *zip.Writer, repo fs.FS, source, name string, parents []fs.FileInfo) error {
	info, err := fs.Stat(repo, source)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(parent, info) }) {
		return fmt.Errorf("%s links to a directory that contains it; remove the link", source)
	}
	if info.IsDir() {
		entries, err := fs.ReadDir(repo, source)
		for i := 0; err == nil && i < len(entries); i++ {
			err = addToZip(archive, repo, path.Join(source, entries[i].Name()), path.Join(name, entries[i].Name()), append(parents, info))
		}
		return err
	}
	// Compressed bytes differ between Go versions, which would change the key after an upgrade.
	header := &zip.FileHeader{Name: cmp.Or(name, path.Base(source)), Method: zip.Store, Modified: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
	if header.SetMode(0o644); info.Mode()&0o100 != 0 {
		header.SetMode(0o755)
	}
	w, err := archive.CreateHeader(header)
	if err != nil {
		return err
	}
	return copyFile(w, repo, source)
}
