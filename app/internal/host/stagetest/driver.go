package stagetest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
)

// Hostile is a driver whose plans first overwrite every file they can reach. It also implements
// stage.Drivers.
type Hostile struct {
	Stub

	All  sync.WaitGroup // plans that have not overwritten yet
	Seen sync.Map       // main.tf as each root's plan saw it
}

// For implements stage.Drivers.
func (h *Hostile) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return h, nil
}

// Own implements engine.Driver.
func (*Hostile) Own(string, string, project.Root) ([]string, error) { return []string{"."}, nil }

// Parallel implements engine.Driver.
func (*Hostile) Parallel() int { return 2 }

// Plan implements engine.Driver.
func (h *Hostile) Plan(_ context.Context, t engine.Target, _ engine.Sink) (engine.Planned, error) {
	err := filepath.WalkDir(t.Worktree, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return os.WriteFile(path, []byte(t.Member), 0o600) //nolint:gosec // a test's own files
	})
	h.All.Done()
	h.All.Wait()
	text, read := os.ReadFile(filepath.Join(t.ProjectDir, t.Root.Dir, "main.tf"))
	h.Seen.Store(t.Member, string(text))
	return engine.Planned{Part: changeset.Part{Member: changeset.Member{
		Member: t.Member, Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned,
	}}}, errors.Join(err, read)
}

// Outputs implements engine.Driver.
func (*Hostile) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return map[string]engine.Output{"cidr": {}}, nil
}
