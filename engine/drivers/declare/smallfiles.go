package scaffold

import (
	"io/fs"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

const maxFileBytes = 4 << 20

// smallFiles makes fs.ReadFile refuse a large file.
type smallFiles struct{ fs.FS }

func (s smallFiles) ReadFile(name string) ([]byte, error) {
	f, err := s.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return declare.ReadAll(f, name, maxFileBytes)
}

func (s smallFiles) ReadLink(name string) (string, error) { return fs.ReadLink(s.FS, name) }

func (s smallFiles) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(s.FS, name) }
