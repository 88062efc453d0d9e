//go:build e2e || soak

package terraform

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

// inPieces fails a test that loads more of a file than one piece.
type inPieces struct {
	fs.FS

	t *testing.T
}

func (p inPieces) ReadFile(name string) ([]byte, error) {
	data, err := fs.ReadFile(p.FS, name)
	if len(data) > maxPiece {
		p.t.Errorf("%s is loaded whole", name)
	}
	return data, err
}

func largeSource(t *testing.T) {
	t.Parallel()
	// Each name lies across the end of a piece.
	text := strings.Repeat("\n", maxPiece-4) + "../a.json " + strings.Repeat(" ", maxPiece-14) + "../b.json " + strings.Repeat("x", 2*maxPiece) + " ../c.json"
	checkout := tree("r/data.txt", text, "a.json", "", "b.json", "", "c.json", "", "d.json", "")
	got, err := SourcePaths(".", project.Root{Name: "r", Dir: "r"}, inPieces{checkout, t})
	if want := []string{"a.json", "b.json", "c.json", "r"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
