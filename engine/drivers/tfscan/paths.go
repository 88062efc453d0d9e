package tfscan

import "io/fs"

// Paths returns the inputs of a step that lists its own files and directories. Links are
// followed, and no file is searched for further paths.
func (t *Tree) Paths(paths ...string) (*Inputs, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	in := &Inputs{tree: t, paths: map[string]reach{}, files: map[string]bool{}, outside: map[string]bool{}}
	for _, name := range paths {
		in.require(name, withDocs)
	}
	for ; len(in.pending) > 0; in.pending = in.pending[1:] {
		t.walk(in.pending[0], func(file string) {
			in.files[file] = true
			if mode, _ := t.stat(file); mode&fs.ModeSymlink != 0 {
				in.require(file, withDocs)
			}
		})
	}
	return in, t.err
}
