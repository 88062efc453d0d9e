package kinds

// This file runs a command step in the sandbox. It has no driver: a command has no saved
// plan, no state and no outputs.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// CommandCall is one run of a command.
type CommandCall struct {
	project.Command
	// The command sees only Files of Checkout, so that it cannot run a script outside its approved source. Dir is its
	// working directory.
	Checkout, Dir string
	Files         []string
	// Credentials and Env are KEY=VALUE pairs. A file that Credentials names becomes readable in the sandbox.
	Credentials, Env []string
	Secrets          []string
	// Ready is asked just before the command starts. Its error is returned.
	Ready func() error
}

// RunCommand runs a command step in the sandbox. It returns an *engine.Told if the command fails.
func RunCommand(ctx context.Context, rt Runtime, c CommandCall, sink engine.Sink) error {
	if rt.Sandbox == nil {
		return engine.Tell(errors.New("a command step needs a sandbox, and this program configured none; use the chant command or server"))
	}
	temp, err := exec.NewTempDir("", "command")
	if err != nil {
		return err
	}
	defer temp.Remove()
	scratch := temp.Path
	files := NewSharedFiles(rt)
	defer files.Remove()
	cmd, err := c.prepare(rt, scratch, files)
	if err != nil {
		return err
	}
	var last []string
	cmd.OnLine = func(_, line string) {
		line = strings.ReplaceAll(line, scratch+"/repo/", "")
		last = append(last[max(0, len(last)-200):], line) // enough to recognise a private key
		sink(line)
	}
	return rt.Pool.Do(ctx, func() error {
		if err := cmp.Or(context.Cause(ctx), c.Ready()); err != nil {
			return err
		}
		limited := ctx
		if c.Timeout > 0 {
			var cancel context.CancelFunc
			limited, cancel = context.WithTimeout(ctx, c.Timeout)
			defer cancel()
		}
		res, err := exec.Run(limited, cmd)
		why := fmt.Sprintf("exited with code %d", res.ExitCode)
		switch _, tooMuch := errors.AsType[*exec.OutputLimitError](err); {
		case ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded):
			why = fmt.Sprintf(`timed out after %s; raise its "timeout"`, c.Timeout)
		case tooMuch:
			why = "was stopped because it printed too much; send its output to a file"
		case err != nil || res.ExitCode == 0:
			return err
		case res.ExitCode == 127:
			why += `; install the program, or list the script in "watch"`
		}
		return engine.Tell(errors.New("the command " + why + excerpt(last)))
	})
}

// excerpt is the end of a command's output, for a note.
func excerpt(lines []string) string {
	lines = slices.Collect(strings.Lines(redact.Text(strings.Join(lines, "\n"))))
	var b strings.Builder
	for _, line := range lines[max(0, len(lines)-10):] {
		fmt.Fprintf(&b, "\n%.300s", strings.TrimSuffix(line, "\n"))
	}
	return b.String()
}

func (c CommandCall) prepare(rt Runtime, scratch string, files *SharedFiles) (exec.Cmd, error) {
	repo, home, tmp := filepath.Join(scratch, "repo"), filepath.Join(scratch, "home"), filepath.Join(scratch, "tmp")
	dir := filepath.Join(repo, c.Dir)
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.Mkdir(home, 0o700), os.Mkdir(tmp, 0o700), c.copyFiles(repo)); err != nil {
		return exec.Cmd{}, fmt.Errorf("copying the command's files: %w", err)
	}
	pairs := slices.Concat(rt.Env, c.Credentials)
	base := exec.BaseEnv(home, tmp)
	var programs []string
	if rt.WithPrograms != nil {
		base, programs = rt.WithPrograms(base)
	}
	env, err := files.Env(pairs...)
	if err != nil {
		return exec.Cmd{}, err
	}
	return files.Wrap(exec.Cmd{
		Args: []string{"/bin/sh", "-ec", c.Run}, Dir: dir, Env: slices.Concat(base, env, c.Env),
		Scrub: slices.Concat(terraform.CredentialSecrets(pairs), c.Secrets),
	}, exec.View{ReadWrite: []string{scratch}, ReadOnly: programs, Shared: rt.Writable, Limits: exec.DefaultLimits()})
}

func (c CommandCall) copyFiles(to string) error {
	root, err := os.OpenRoot(to)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range c.Files {
		if err := copyFile(filepath.Join(c.Checkout, name), root, name); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(from string, to *os.Root, name string) error {
	info, err := os.Lstat(from)
	if err := cmp.Or(err, to.MkdirAll(filepath.Dir(name), 0o700)); err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		return cmp.Or(err, to.Symlink(target, name))
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return cmp.Or(err, out.Close())
}
