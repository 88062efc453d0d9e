// Package sealed encrypts files, so that nobody can read them, or change them unnoticed, without a key. chant uses it
// for data with secrets, such as what an apply saves for its next run and the states of a running group.
//
// A file is one line that names the format, the key, the size and the purpose, followed by the content in AES-256-GCM
// with that line as additional data. So a file of one purpose never passes for one of another.
package sealed

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// BrokenError means that a file exists, but was not sealed with this key for this purpose, or has been changed.
type BrokenError struct{ Path, Why string }

func (e *BrokenError) Error() string { return e.Path + ": " + e.Why }

// Write replaces a file whole with the sealed content, on disk before it returns:
// a crash leaves the old file or the new one. Only its owner may read it. Its
// directory is made when it is not there.
func (k Key) Write(path, purpose string, content []byte) error {
	sealed, err := k.seal(purpose, content)
	if err != nil {
		return fmt.Errorf("sealing %s: %w", path, err)
	}
	if err := replace(path, sealed); err != nil {
		return fmt.Errorf("writing what is sealed: %w", err)
	}
	return nil
}

// Read opens a file that Write made with the same key and purpose. A file that
// is not there is os.ErrNotExist; one that does not open is *BrokenError.
func (k Key) Read(path, purpose string) ([]byte, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading what is sealed: %w", err)
	}
	content, err := k.open(purpose, file)
	if err != nil {
		return nil, &BrokenError{Path: path, Why: err.Error()}
	}
	return content, nil
}

const format = "chant-sealed 1"

func (k Key) seal(purpose string, content []byte) ([]byte, error) {
	aead, err := k.aead()
	if err != nil {
		return nil, err
	}
	size := aead.Overhead() + len(content)
	head := fmt.Appendf(nil, "%s key=%s size=%d purpose=%s\n", format, k.id(), size, strconv.Quote(purpose))
	return aead.Seal(bytes.Clone(head), nil, content, head), nil // it draws the nonce itself
}

// aead draws a nonce for each seal and puts it in front.
func (k Key) aead() (cipher.AEAD, error) {
	secret, err := k.derive("seal")
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// open decrypts the bytes of a sealed file. Its error gives the cause as exactly as possible.
func (k Key) open(purpose string, file []byte) ([]byte, error) {
	line, body, _ := bytes.Cut(file, []byte("\n"))
	h, err := parseHead(string(line))
	switch {
	case err != nil:
		return nil, err
	case h.purpose != purpose:
		return nil, fmt.Errorf("it was encrypted as %q, not as %q", h.purpose, purpose)
	case h.key != k.id():
		return nil, errors.New("it was encrypted with another key, or its key ID was changed")
	case len(body) < h.size:
		return nil, fmt.Errorf("it is truncated: found %d of %d bytes", len(body), h.size)
	case len(body) > h.size:
		return nil, fmt.Errorf("%d bytes were added at its end", len(body)-h.size)
	}
	aead, err := k.aead()
	if err != nil {
		return nil, err
	}
	content, err := aead.Open(nil, nil, body, file[:len(line)+1])
	if err != nil {
		return nil, errors.New("it was modified after it was encrypted")
	}
	return content, nil
}

type head struct {
	key, purpose string
	size         int
}

func parseHead(line string) (head, error) {
	foreign := errors.New("it was not encrypted by chant, or its first line was changed")
	fields, ok := strings.CutPrefix(line, format+" ")
	if !ok {
		return head{}, foreign
	}
	parts := strings.SplitN(fields, " ", 3)
	if len(parts) < 3 {
		return head{}, foreign
	}
	key, okKey := strings.CutPrefix(parts[0], "key=")
	digits, okSize := strings.CutPrefix(parts[1], "size=")
	quoted, okPurpose := strings.CutPrefix(parts[2], "purpose=")
	size, errSize := strconv.Atoi(digits)
	purpose, errPurpose := strconv.Unquote(quoted)
	if !okKey || !okSize || !okPurpose || errSize != nil || errPurpose != nil {
		return head{}, foreign
	}
	return head{key: key, purpose: purpose, size: size}, nil
}

// replace writes a file beside its path and moves it there.
func replace(path string, data []byte) (err error) {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	tmp, err := os.CreateTemp(dir, "."+filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(tmp.Name())
		}
	}()
	_, err = tmp.Write(data)
	if err := errors.Join(err, tmp.Sync(), tmp.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), path); err != nil {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// WritePlain replaces a file as Key.Write does, atomically and for its owner alone, but does
// not encrypt it.
func WritePlain(path string, content []byte) error { return replace(path, content) }

// Seal encrypts content for storage outside a file.
func (k Key) Seal(purpose string, content []byte) ([]byte, error) { return k.seal(purpose, content) }

// Open decrypts what Seal returned for the same key and purpose.
func (k Key) Open(purpose string, data []byte) ([]byte, error) { return k.open(purpose, data) }
