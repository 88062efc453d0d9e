package declare

import "io/fs"

const maxSmallFile = 4 << 20

// SmallFiles makes fs.ReadFile refuse a file that is too large for another tool's settings.
func SmallFiles(files fs.FS) fs.FS { return smallFiles{files} }

type smallFiles struct{ fs.FS }

func (s smallFiles) ReadFile(name string) ([]byte, error) {
	f, err := s.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadAll(f, name, maxSmallFile)
}

func (s smallFiles) ReadLink(name string) (string, error) { return fs.ReadLink(s.FS, name) }

func (s smallFiles) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(s.FS, name) }
