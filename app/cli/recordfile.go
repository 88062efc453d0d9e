package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/chant-bot/chant/engine/drivers/sealed"
)

// recordFile stores the resume record of any command. Without a path it stores nothing.
type recordFile struct {
	name, path string
	key        *sealed.Key // nil for plain JSON
	purpose    string
}

func (proc process) recordFile(ctx context.Context, name, keySource, purpose string) (recordFile, error) {
	if name == "" {
		return recordFile{}, nil
	}
	f := recordFile{name: name, path: proc.path(name), purpose: purpose}
	if keySource == "" {
		return f, nil
	}
	key, err := sealed.Source{Ref: keySource, Dir: proc.dir, Environ: proc.environ}.Key(ctx)
	if err != nil {
		return f, Misuse("--resume needs a key to encrypt its record (--resume-key): %w", err)
	}
	f.key = &key
	return f, nil
}

// read returns os.ErrNotExist if there is no record.
func (f recordFile) read() ([]byte, error) {
	if f.key != nil {
		return f.key.Read(f.path, f.purpose)
	}
	return os.ReadFile(f.path)
}

func (f recordFile) write(encode func() ([]byte, error)) error {
	if f.path == "" {
		return nil
	}
	text, err := encode()
	switch {
	case err != nil:
	case f.key != nil:
		err = f.key.Write(f.path, f.purpose, text)
	default:
		err = sealed.WritePlain(f.path, text)
	}
	if err != nil {
		return fmt.Errorf("writing the resume record: %w", err)
	}
	return nil
}
