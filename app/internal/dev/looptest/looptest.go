// Package looptest has fakes for the tests of the pull request loop.
package looptest

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// Cloned returns a client of a remote, without a forge.
func Cloned(t *testing.T, remote string) *repository.Client {
	t.Helper()
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), remote, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	return &repository.Client{Clone: clone, Ledger: ledger.Open(clone, time.Now)}
}

// RecordMerge pushes the record of a merge that changes nothing in prod.
func RecordMerge(t *testing.T, remote, sha, base string) {
	t.Helper()
	m := record.Merge{Commit: sha, Base: base, Env: "prod", Gate: "pr-apply", Status: "nothing", Approval: record.Approval{Status: "pending"}, Timestamp: "2026-11-30T10:00:00.000Z"}
	_, err := Cloned(t, remote).Ledger.Update(t.Context(), "Merge record", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: record.MergePath("", "prod", sha), Content: m.JSON()}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Posts stores the posts of one repository in memory.
type Posts map[string]hosting.Post

// Post implements hosting.Posts.
func (all Posts) Post(_ context.Context, _ engine.Repo, target string) (hosting.Post, bool, error) {
	p, found := all[target]
	return p, found, nil
}

// SavePost implements hosting.Posts.
func (all Posts) SavePost(_ context.Context, _ engine.Repo, target string, p hosting.Post) error {
	all[target] = p
	return nil
}

// ClaimPost implements hosting.Posts.
func (all Posts) ClaimPost(_ context.Context, _ engine.Repo, target string, p hosting.Post) (bool, error) {
	if _, found := all[target]; found {
		return false, nil
	}
	all[target] = p
	return true, nil
}

// Facts stores the facts of one repository in memory.
type Facts map[string]string

// ReadFact implements hosting.Facts.
func (all Facts) ReadFact(_ context.Context, _ engine.Repo, name string) (string, bool, error) {
	encoded, found := all[name]
	return encoded, found, nil
}

// WriteFact implements hosting.Facts.
func (all Facts) WriteFact(_ context.Context, _ engine.Repo, name, encoded string) error {
	all[name] = encoded
	return nil
}

// Statuses is a forge that has only the statuses of commits, by "COMMIT NAME".
type Statuses struct {
	forges.Forge

	Posted map[string]forges.Status
}

// SetStatus implements forges.Forge.
func (f Statuses) SetStatus(_ context.Context, _ engine.Repo, sha string, s forges.Status) error {
	f.Posted[sha+" "+s.Context] = s
	return nil
}

// Status implements forges.Forge.
func (f Statuses) Status(_ context.Context, _ engine.Repo, sha, name string) (forges.Status, error) {
	return f.Posted[sha+" "+name], nil
}
