package exec

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"syscall"
	"time"
)

const (
	renewEvery = 500 * time.Millisecond
	// maxCredential is the size limit of a Kubernetes Secret.
	maxCredential = 1 << 20
)

// fileCopy is a credential file, and the copy that commands read.
type fileCopy struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Renewed bool   `json:"renewed"`
}

// renewal keeps the copies of one command's credential files up to date.
type renewal struct {
	Copies []fileCopy `json:"copies"`
	// Moved is set if the command reads the copies at their own paths, because they are not mounted over the originals.
	Moved bool `json:"moved"`
}

// start updates the copies of the credential files now, and then periodically until done is closed.
func (r renewal) start(done <-chan struct{}) {
	if len(r.Copies) == 0 {
		return
	}
	last := make([]os.FileInfo, len(r.Copies))
	r.update(last)
	go func() {
		ticker := time.NewTicker(renewEvery)
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				r.update(last)
			}
		}
	}()
}

// update copies each credential file that has changed since the version in last. A missing or empty file is being
// replaced, so its copy stays as it is.
func (r renewal) update(last []os.FileInfo) {
	for i, c := range r.Copies {
		info, err := os.Stat(c.From)
		if err != nil || !c.Renewed || isSameVersion(last[i], info) {
			continue
		}
		text, err := readCredential(c.From)
		if err == nil && len(text) > 0 && overwrite(c.To, r.withCopies(text)) == nil {
			last[i] = info
		}
	}
}

func isSameVersion(a, b os.FileInfo) bool {
	return a != nil && os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

var pathInFile = regexp.MustCompile(`[\w.~/@+-]+`)

// withCopies replaces the paths of other credential files in text with those of their copies. A kubeconfig, for example,
// may name a token file.
func (r renewal) withCopies(text []byte) []byte {
	if !r.Moved || !slices.ContainsFunc(r.Copies, func(c fileCopy) bool { return bytes.Contains(text, []byte(c.From)) }) {
		return text
	}
	return pathInFile.ReplaceAllFunc(text, func(word []byte) []byte {
		if i := slices.IndexFunc(r.Copies, func(c fileCopy) bool { return c.From == string(word) }); i >= 0 {
			return []byte(r.Copies[i].To)
		}
		return word
	})
}

var errNoCredential = errors.New("not a small regular file")

func readCredential(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a pipe would block
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxCredential {
		return nil, errors.Join(errNoCredential, err)
	}
	return io.ReadAll(io.LimitReader(f, maxCredential))
}

// overwrite writes text into an existing file in place. It never replaces or empties the file, because sandboxed commands
// have access to that very file and may be reading it.
func overwrite(path string, text []byte) error {
	if old, err := readCredential(path); err == nil && bytes.Equal(old, text) {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Truncate(int64(len(text))), f.Close())
}
