package ledger

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

type acceptedInMemory struct {
	mu     sync.Mutex
	commit string
	known  bool
}

func (a *acceptedInMemory) Load(context.Context) (string, bool, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.commit, a.known, nil
}

func (a *acceptedInMemory) Start(_ context.Context, commit string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.known {
		a.commit = commit
		a.known = true
	}
	return nil
}

const (
	prodMerge = "_merges/prod/ab/ab.json"
	prodApply = "_green-applies/prod.json"
	devApply  = "_green-applies/dev.json"
)

func put(t *testing.T, l *Ledger, path, content string) string {
	t.Helper()
	written, err := l.Update(t.Context(), "Record", func(*Snapshot) ([]File, error) {
		return []File{{Path: path, Content: []byte(content)}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return written.Tip
}

// applyingProd returns a server that has claimed prod, and has applied there.
func applyingProd(t *testing.T) (own *Ledger, remote string, accepted *acceptedInMemory) {
	t.Helper()
	remote = gittest.Bare(t)
	accepted = &acceptedInMemory{}
	own = OpenSealed(server(t, remote).clone, clock, []byte("key"), accepted)
	put(t, own, custody.Path, string(custody.Claims{}.With("main", map[string]custody.Role{"prod": custody.Applies}, "").JSON()))
	put(t, own, prodApply, "own")
	return own, remote, accepted
}

func wantFiles(t *testing.T, l *Ledger, want map[string]string) {
	t.Helper()
	for path, content := range want {
		if got := read(t, l, path); got != content {
			t.Errorf("%s is %q, want %q", path, got, content)
		}
	}
}

func TestAServerBelievesOnlyItsOwnRecords(t *testing.T) {
	t.Parallel()
	own, remote, accepted := applyingProd(t)
	add(t, own, "revocation")
	gittest.Write(t, remote, gittest.Commit{Branch: Branch, Files: map[string][]byte{
		prodMerge: []byte("forged"), prodApply: []byte("forged"), devApply: []byte("job"), gateFile: nil, custody.Path: nil,
	}})
	believed := map[string]string{prodMerge: "", prodApply: "own", devApply: "job", gateFile: "revocation"}
	wantFiles(t, own, believed)

	put(t, own, "other", "text")
	replica := OpenSealed(server(t, remote).clone, clock, []byte("key"), accepted)
	wantFiles(t, replica, believed)
	wantFiles(t, server(t, remote), map[string]string{prodMerge: "forged", prodApply: "forged", gateFile: "revocation"})
	snap, err := replica.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if listed, err := snap.List("_merges/prod/ab"); err != nil || len(listed) > 0 || snap.Corrected() {
		t.Errorf("listed %q, %v; corrected: %t", listed, err, snap.Corrected())
	}

	gittest.Write(t, remote, gittest.Commit{Branch: Branch, Files: map[string][]byte{prodApply: []byte("again"), custody.CopyPath(prodApply): []byte("again")}})
	put(t, own, "other", "more text")
	wantFiles(t, replica, believed)

	put(t, replica, prodMerge, "recorded")
	put(t, replica, prodApply, "applied")
	wantFiles(t, own, map[string]string{prodMerge: "recorded", prodApply: "applied"})
}

func TestALineCountsThoughItWasDeletedUnseen(t *testing.T) {
	t.Parallel()
	own, remote, _ := applyingProd(t)
	add(t, own, "approval")
	add(t, server(t, remote), "revocation")
	foreign(t, remote, gateFile, "approval")
	wantFiles(t, own, map[string]string{gateFile: "approval\nrevocation"})
}

func TestNoCommitRollsAServerBack(t *testing.T) {
	t.Parallel()
	for name, rollBack := range map[string]func(t *testing.T, remote, older, newer string){
		"a merge whose first parent is older": func(t *testing.T, remote, older, newer string) {
			t.Helper()
			gittest.Write(t, remote, gittest.Commit{Branch: Branch, From: older, Merge: []string{newer}})
		},
		"a merge with the seal of an older commit": func(t *testing.T, remote, older, newer string) {
			t.Helper()
			message := gittest.Run(t, remote, "log", "-1", "--format=%B", older)
			merge := gittest.Run(t, remote, "commit-tree", "-p", older+"^", "-p", newer, "-m", message, older+"^{tree}")
			gittest.Run(t, remote, "update-ref", localRef, merge)
		},
		"a merge with a copy of an older commit": func(t *testing.T, remote, older, newer string) {
			t.Helper()
			message := gittest.Run(t, remote, "log", "-1", "--format=%B", older)
			copied := gittest.Run(t, remote, "commit-tree", "-p", older+"^", "-m", "Copy\n\n"+message, older+"^{tree}")
			gittest.Write(t, remote, gittest.Commit{Branch: Branch, From: copied, Merge: []string{newer}})
		},
		"a link in place of the file": func(t *testing.T, remote, _, _ string) {
			t.Helper()
			gittest.Write(t, remote, gittest.Commit{Branch: Branch, Files: map[string][]byte{gateFile + "@": []byte("elsewhere")}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own, remote, _ := applyingProd(t)
			older := add(t, own, "approval").Tip
			newer := add(t, own, "revocation").Tip
			rollBack(t, remote, older, newer)
			if lines := strings.Split(read(t, own, gateFile), "\n"); len(lines) < 2 || !slices.Equal(lines[:2], []string{"approval", "revocation"}) {
				t.Errorf("the gate has %q", lines)
			}
		})
	}
}

func TestAServerBelievesWhatWasAccepted(t *testing.T) {
	t.Parallel()
	first, remote, _ := applyingProd(t)
	foreign(t, remote, prodApply, "before the database was lost")
	first.clone.Close()
	accepted := &acceptedInMemory{}
	own := OpenSealed(server(t, remote).clone, clock, []byte("new key"), accepted)
	wantFiles(t, own, map[string]string{prodApply: "before the database was lost"})

	tip := foreign(t, remote, prodApply, "by hand")
	wantFiles(t, own, map[string]string{prodApply: "before the database was lost"})
	accepted.commit = tip
	wantFiles(t, own, map[string]string{prodApply: "by hand"})
}
