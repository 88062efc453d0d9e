package reconciling

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
)

func cloned(t *testing.T, remote string) *repository.Client {
	t.Helper()
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), remote, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	return &repository.Client{Clone: clone, Ledger: ledger.Open(clone, time.Now)}
}

type statusForge struct {
	forges.Forge

	posted map[string]string
}

func (f *statusForge) SetStatus(_ context.Context, _ engine.Repo, sha string, s forges.Status) error {
	f.posted[sha] = s.Description
	return nil
}

type memoryPosts map[string]posting.Post

func (k memoryPosts) Post(_ context.Context, _ engine.Repo, target string) (posting.Post, bool, error) {
	p, found := k[target]
	return p, found, nil
}

func (k memoryPosts) SavePost(_ context.Context, _ engine.Repo, target string, p posting.Post) error {
	k[target] = p
	return nil
}

func (k memoryPosts) ClaimPost(_ context.Context, _ engine.Repo, target string, p posting.Post) (bool, error) {
	if _, found := k[target]; found {
		return false, nil
	}
	k[target] = p
	return true, nil
}

func TestOnlyTheNewestUnplannedMergeShowsItsFailure(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": gittest.Text(`{"name":"estate","schema":1,"minReader":"0.108.0"}`)}})
	s := &Reconciler{Cache: &Cache{}, Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Poster: &posting.Poster{Posts: memoryPosts{}}}
	forge := &statusForge{posted: map[string]string{}}
	for _, sha := range []string{"older", "older", "newer"} {
		client := cloned(t, remote)
		client.Forge, client.DefaultBranch = forge, "main"
		if err := s.Unplanned(t.Context(), client, "main", &recording.Unplanned{Commit: sha, Message: "no answer"}, time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
		if got := forge.posted[sha]; !strings.Contains(got, "no answer") {
			t.Errorf("of %s it is posted: %q", sha, got)
		}
	}
	if got := forge.posted["older"]; got != "recording has resumed" {
		t.Errorf("of the one that is recorded it is posted: %q", got)
	}
}
