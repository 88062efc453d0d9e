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
// Drivers and Credentials.
type Hostile struct {
	All  sync.WaitGroup // plans that have not overwritten yet
	Seen sync.Map       // main.tf as each root's plan saw it
}

// For implements stage.Drivers.
func (h *Hostile) For(engine.Repo, string, string, stage.CredentialKind) (stage.Driver, error) {
	return h, nil
}

// Own implements stage.Driver.
func (*Hostile) Own(string, string, project.Root) ([]string, error) { return []string{"."}, nil }

// Parallel implements stage.Driver.
func (*Hostile) Parallel() int { return 2 }

// Plan implements stage.Driver.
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

// Place implements stage.Driver.
func (*Hostile) Place(context.Context, engine.Target) (string, error) {
	return "", errors.New("not asked for")
}

// Declared implements stage.Driver.
func (*Hostile) Declared(string, string, project.Root) (map[string]bool, error) {
	return nil, errors.New("not understood")
}

// Outputs implements stage.Driver.
func (*Hostile) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return map[string]engine.Output{"cidr": {}}, nil
}

// Apply implements stage.Driver.
func (*Hostile) Apply(context.Context, engine.Planned, engine.Sink) (engine.Outcome, error) {
	return engine.Outcome{}, errors.New("not asked for")
}

// Recover implements stage.Driver.
func (*Hostile) Recover(context.Context, engine.Planned) (engine.Outcome, bool, error) {
	return engine.Outcome{}, false, errors.New("not asked for")
}

// Keeps implements stage.Driver.
func (*Hostile) Keeps(string) (bool, error) { return false, errors.New("not asked for") }
