package exec

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// CredentialFiles lets sandboxed commands read credential files that may be replaced while they run. Access to a file
// does not extend to its replacement, and access to its directory would expose other files. So commands read copies,
// which the process that runs them keeps up to date.
type CredentialFiles struct {
	Sandbox Wall
	// Writable are the paths that the commands can change.
	Writable []string
	// TempDir holds the copies; empty is the system's.
	TempDir string

	temp      *TempDir
	dir       string // temp without symbolic links
	originals []string
	copies    []fileCopy
}

// Share makes existing paths readable in the sandbox, and returns value, a text that names them, for the command to use.
// If the sandbox cannot mount a copy in its original's place, the result names the copy instead.
func (f *CredentialFiles) Share(value string, paths ...string) (string, error) {
	var moved []string
	// Longest first, because one path may be a prefix of another.
	for _, path := range slices.SortedFunc(slices.Values(paths), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		copied, err := f.add(filepath.Clean(path))
		if err != nil {
			return "", err
		}
		if copied == "" || f.Sandbox.Mounts() {
			copied = path
		}
		moved = append(moved, path, copied)
	}
	return strings.NewReplacer(moved...).Replace(value), nil
}

// add returns the path of a file's copy, or "" if it gets none.
func (f *CredentialFiles) add(path string) (string, error) {
	if i := slices.IndexFunc(f.copies, func(c fileCopy) bool { return c.From == path }); i >= 0 {
		return f.copies[i].To, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() || IsTokenFile(path) || f.Sandbox.Name() == WallNone {
		f.originals = append(f.originals, path)
		return "", nil
	}
	text, err := readCredential(path)
	renewed := err == nil && !isProgram(text) && !f.isReplaceable(path)
	if f.Sandbox.Name() == WallUser { // a file can be lent to only one user at a time
		text, err = os.ReadFile(path)
		if err != nil {
			return "", err
		}
		return f.copy(path, text, renewed)
	}
	f.originals = append(f.originals, path) // code may open it by its original path
	if !renewed || inSystem(path) {
		return "", nil
	}
	return f.copy(path, text, true)
}

// isProgram reports a credential helper, which may look for other files beside itself.
func isProgram(text []byte) bool {
	return bytes.HasPrefix(text, []byte("#!")) || bytes.HasPrefix(text, []byte("\x7fELF"))
}

// isReplaceable reports whether a command could point the path at another file, whose content the next renewal would then
// copy into the sandbox.
func (f *CredentialFiles) isReplaceable(path string) bool {
	const maxLinks = 40
	at := "/"
	names := strings.Split(path, "/")
	for links := 0; len(names) > 0; {
		if f.isWritable(at) || links > maxLinks {
			return true
		}
		next := filepath.Join(at, names[0])
		names = names[1:]
		target, err := os.Readlink(next)
		if err != nil {
			at = next
			continue
		}
		links++
		names = append(strings.Split(target, "/"), names...)
		if filepath.IsAbs(target) {
			at = "/"
		}
	}
	return f.isWritable(at)
}

func (f *CredentialFiles) isWritable(path string) bool {
	if info, err := os.Stat(path); err == nil && f.Sandbox.Name() == WallUser && info.IsDir() && info.Mode()&(os.ModeSticky|0o002) == 0o002 {
		return true
	}
	return slices.ContainsFunc(f.Writable, func(dir string) bool { return dir != "" && below(resolved(dir), path) })
}

func (f *CredentialFiles) copy(path string, text []byte, renewed bool) (string, error) {
	if f.dir == "" {
		temp, err := NewTempDir(f.TempDir, "files")
		if err != nil {
			return "", err
		}
		f.temp = temp
		f.dir = resolved(temp.Path)
	}
	to := filepath.Join(f.dir, path)
	err := os.MkdirAll(filepath.Dir(to), 0o700)
	for dir := filepath.Dir(to); f.Sandbox.Name() == WallUser && below(f.dir, dir); dir = filepath.Dir(dir) {
		err = errors.Join(err, os.Chmod(dir, 0o711)) //nolint:gosec // the sandbox's user passes through it
	}
	f.copies = append(f.copies, fileCopy{From: path, To: to, Renewed: renewed})
	return to, errors.Join(err, os.WriteFile(to, text, 0o700)) //nolint:gosec // may be a credential helper
}

// Wrap is the sandbox's Wrap with the shared files.
func (f *CredentialFiles) Wrap(cmd Cmd, view View) (Cmd, error) {
	view.ReadOnly = slices.Concat(view.ReadOnly, f.originals)
	view.copies = f.copies
	cmd, err := f.Sandbox.Wrap(cmd, view)
	cmd.renewal = renewal{Copies: slices.Clone(f.copies), Moved: !f.Sandbox.Mounts()}
	cmd.TempDirs = append(cmd.TempDirs, f.temp)
	return cmd, err
}

// Dir returns the directory of the copies, or "" if there is none.
func (f *CredentialFiles) Dir() string { return f.dir }

// Remove deletes the copies.
func (f *CredentialFiles) Remove() { f.temp.Remove() }
