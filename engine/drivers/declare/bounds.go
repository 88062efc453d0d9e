package declare

import (
	"fmt"
	"io"
	"io/fs"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine"
)

// ReadAll reads at most limit bytes, a whole number of MiB. It refuses a larger regular file without reading it.
// That error is an *engine.Told.
func ReadAll(r io.Reader, name string, limit int64) ([]byte, error) {
	tooLarge := engine.Tell(fmt.Errorf("%s is larger than the limit of %d MiB; check that it is the right file, or make it smaller", name, limit>>20))
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > limit {
			return nil, tooLarge
		}
	}
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("reading %s: %w", name, err)
	case int64(len(data)) > limit:
		return nil, tooLarge
	}
	return data, nil
}

// MaxDocument is the size of a manifest or template, in bytes.
const MaxDocument = 16 << 20

// ReadFile reads a manifest, a template or another file of a repository that is parsed in memory.
func ReadFile(repo fs.FS, name string) ([]byte, error) {
	f, err := repo.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return ReadAll(f, name, MaxDocument)
}

// Expansion limits the YAML documents of one file, with their aliases expanded. The decoder only counts
// values, so a short file could repeat a long string until the memory is full.
type Expansion struct{ bytes int }

// Add measures a document. Call it before decoding the document's values.
func (x *Expansion) Add(doc *yaml.Node) error {
	const limit, perValue, deepest = 64 << 20, 16, 1000
	var add func(n *yaml.Node, depth int) bool
	add = func(n *yaml.Node, depth int) bool {
		x.bytes += perValue + len(n.Value)
		fits := x.bytes <= limit && depth <= deepest && (n.Alias == nil || add(n.Alias, depth+1))
		for _, child := range n.Content {
			fits = fits && add(child, depth+1)
		}
		return fits
	}
	if !add(doc, 0) {
		return fmt.Errorf("with its aliases expanded, it exceeds the limit of %d MiB or %d levels", limit>>20, deepest)
	}
	return nil
}
