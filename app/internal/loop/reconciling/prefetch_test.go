package reconciling

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func TestPrefetchedReadsAreUsedUnlessAnEventCame(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": []byte("1")}})
	known := looptest.Cloned(t, remote)
	if _, err := known.Ledger.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	gone(t, remote)
	ended := make(chan struct{})
	close(ended)
	for name, tt := range map[string]struct {
		saw        prefetched
		generation int64
		age        time.Duration
		stored     error
		want       bool
	}{
		"nothing else came":         {saw: prefetched{pullRead: pullRead{generation: 4}}, generation: 5, want: true},
		"another fact came":         {saw: prefetched{pullRead: pullRead{generation: 4}}, generation: 6},
		"none came of the plan":     {saw: prefetched{pullRead: pullRead{generation: 4}}, generation: 4},
		"the plan was not stored":   {saw: prefetched{pullRead: pullRead{generation: 4}}, generation: 5, stored: errors.New("disk full")},
		"it could not be read":      {saw: prefetched{pullRead: pullRead{generation: 4}, err: errors.New("502")}, generation: 5},
		"it was closed by then":     {saw: prefetched{pullRead: pullRead{generation: 4, change: engine.Change{State: engine.Closed}}}, generation: 5},
		"it was merged by then":     {saw: prefetched{pullRead: pullRead{generation: 4, change: engine.Change{State: engine.Merged}}}, generation: 5},
		"the settle came too late":  {saw: prefetched{pullRead: pullRead{generation: 4}}, generation: 5, age: handoverAge + time.Millisecond},
		"nothing was read meantime": {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now := time.Now()
			s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: func() time.Time { return now.Add(tt.age) }}}}
			saw := tt.saw
			if saw.generation != 0 {
				saw.at, saw.done, saw.stored, saw.branch = now, ended, make(chan struct{}), "main"
			}
			if saw.change.State == "" {
				saw.change.State = engine.Open
			}
			s.HandOver(engine.Repo{}, 3, &PlannedChange{prefetched: &saw})(tt.stored)
			client := &repository.Client{Clone: known.Clone, Ledger: known.Ledger}
			if _, got := s.takePrefetched(t.Context(), client, 3, tt.generation); got != tt.want || knows(t, client) != tt.want {
				t.Errorf("taken: %v, want %v", got, tt.want)
			}
			if _, twice := s.takePrefetched(t.Context(), client, 3, tt.generation); twice {
				t.Error("taken twice")
			}
		})
	}
}

// gone removes a remote, so that only cached reads succeed.
func gone(t *testing.T, remote string) {
	t.Helper()
	if err := os.Rename(remote, remote+".gone"); err != nil {
		t.Fatal(err)
	}
}

// knows reports whether a client has its branch and the ledger without the remote.
func knows(t *testing.T, client *repository.Client) bool {
	t.Helper()
	_, err := client.Snapshot(t.Context())
	return err == nil && client.FetchBranch(t.Context(), "main") == nil
}

type generationStore struct {
	hosting.Store
	generation int64
	order      *[]string
}

func (r generationStore) Generation(context.Context, engine.Repo, hosting.Subject) (int64, error) {
	*r.order = append(*r.order, "generation")
	return r.generation, nil
}

type orderForge struct {
	forges.Forge

	order *[]string
}

func (a *orderForge) Change(context.Context, engine.Repo, int) (engine.Change, error) {
	*a.order = append(*a.order, "change")
	return engine.Change{Number: 3, State: engine.Open, Head: "head", BaseBranch: "main"}, nil
}

// An event during the read must count as unseen.
func TestTheGenerationIsReadFirst(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": []byte("1")}})
	client := looptest.Cloned(t, remote)
	var order []string
	client.Forge = &orderForge{order: &order}
	posted := looptest.Posts{"note:3:" + project.NoteMarker("prod", "api"): hosting.Post{Hash: "said"}}
	s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now}, Store: generationStore{generation: 4, order: &order}, Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: posted}}}
	done := &PlannedChange{prefetched: &prefetched{}}
	places := []place{{Env: project.Env{Name: "prod"}}, {Env: project.Env{Name: "prod"}, Project: "api"}}
	s.prefetch(t.Context(), client, engine.Change{Number: 3, Head: "head", BaseBranch: "main"}, places, done.prefetched)
	done.Wait()
	if done.prefetched.err != nil || done.prefetched.generation != 4 || done.prefetched.change.Head != "head" {
		t.Errorf("seen %+v", done.prefetched)
	}
	if diff := cmp.Diff([]string{"generation", "change"}, order); diff != "" {
		t.Error(diff)
	}
	bare := map[string]bool{project.NoteMarker("prod", ""): true, project.NoteMarker("prod", "api"): false}
	if diff := cmp.Diff(bare, done.prefetched.absent); diff != "" {
		t.Error(diff)
	}
	if gone(t, remote); knows(t, client) {
		t.Error("the plan's own client was written to beside the planning")
	}

	order = nil
	just := &PlannedChange{prefetched: &prefetched{pullRead: pullRead{at: time.Now(), generation: 3, change: done.prefetched.change}}}
	s.prefetch(t.Context(), client, just.prefetched.change, places, just.prefetched)
	just.Wait()
	if just.prefetched.err != nil || just.prefetched.generation != 3 || len(order) > 0 || !cmp.Equal(bare, just.prefetched.absent) {
		t.Errorf("what the settle read just now was read again: %v, %+v", order, just.prefetched)
	}
}

func (*orderForge) FindNote(context.Context, engine.Repo, int, string) (forges.Note, error) {
	return forges.Note{}, forges.ErrNotFound
}
