package cli

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/project"
)

// runGenerator returns the file that a declared command writes. The command runs in a copy of the
// workspace, so that uncommitted work is not overwritten.
func (w *generatedFiles) runGenerator(ctx context.Context, g project.GeneratedFile) (string, error) {
	args, err := pipeline.Split(g.Generator)
	if err != nil {
		return "", err
	}
	top, err := os.MkdirTemp("", "chant-check-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(top)
	file, dir, untouched := below(top, g.Path), below(top, g.Project.Dir), time.Unix(1, 0)
	if err := errors.Join(copyWorkspace(w.dir, top), os.Chtimes(file, untouched, untouched)); err != nil {
		return "", err
	}
	// The command runs through /usr/bin/env, so that its program is looked up on the new PATH.
	search := "PATH=" + filepath.Join(dir, "node_modules", ".bin") + ":" + w.host.process().env("PATH")
	result, err := exec.Run(ctx, exec.Cmd{Args: slices.Concat([]string{"/usr/bin/env", search, "PWD=" + dir}, args), Dir: dir, Env: w.host.Environ})
	if err == nil {
		err = result.Err(args[0])
	}
	if err != nil {
		return "", err
	}
	if info, err := os.Stat(file); err != nil || info.ModTime().Equal(untouched) {
		return "", errors.New("it does not write the file")
	}
	data, err := readRepositoryFile(file)
	return pipeline.Text(data), err
}

func copyWorkspace(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		// The temporary directory may be inside the workspace.
		if e.Name() != ".git" && e.Name() != ".terraform" && !strings.HasPrefix(e.Name(), "chant-check-") {
			err = errors.Join(err, copyEntry(e, filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
		}
	}
	return err
}

func copyEntry(e fs.DirEntry, from, to string) error {
	info, err := e.Info()
	switch {
	case err != nil:
		return err
	case e.Name() == "node_modules":
		return os.Symlink(from, to)
	case e.IsDir():
		return errors.Join(os.Mkdir(to, 0o700), copyWorkspace(from, to))
	case e.Type() == fs.ModeSymlink:
		target, err := os.Readlink(from)
		return errors.Join(err, os.Symlink(target, to))
	case e.Type().IsRegular():
		return copyContent(from, to, info.Mode().Perm())
	}
	return nil
}

// copyContent streams, because a repository's file can have any size.
func copyContent(from, to string, mode fs.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
