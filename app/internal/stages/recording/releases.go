package recording

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Releases returns an environment's releases and the number of unreadable lines.
func Releases(ctx context.Context, client *repository.Client, projectName, env string) ([]record.Release, int, error) {
	path, err := record.ReleasesPath(project.LedgerPrefix(projectName), env)
	if err != nil {
		return nil, 0, &repository.Refusal{Message: err.Error()}
	}
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return nil, 0, err
	}
	data, _, err := snap.Read(path)
	if err != nil {
		return nil, 0, err
	}
	records, skipped := record.ParseReleases(data)
	return records, skipped, nil
}

// AddRelease timestamps and appends a release. It fails unless the write reaches the remote.
func AddRelease(ctx context.Context, st *stage.Stage, client *repository.Client, projectName string, r *record.Release) error {
	path, err := record.ReleasesPath(project.LedgerPrefix(projectName), r.Env)
	if err != nil {
		return err
	}
	r.Timestamp = gate.Timestamp(st.Now())
	if err := r.Check(); err != nil {
		return err
	}
	return repository.Pushed(client.Ledger.Update(ctx, "Release record", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: path, Content: r.Line(), Append: true}}, nil
	}))
}
