package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func branchSpec(name string) string { return "+refs/heads/" + name + ":" + trackingPrefix + name }

// spoil replaces a file of a clone, and makes it a day old.
func spoil(t *testing.T, c *Clone, name, content string) string {
	t.Helper()
	path, then := filepath.Join(c.Dir(), name), time.Now().Add(-24*time.Hour)
	if err := errors.Join(os.RemoveAll(path), os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600), os.Chtimes(path, then, then)); err != nil {
		t.Fatal(err)
	}
	return path
}

func wantRef(t *testing.T, c *Clone, ref, want string) {
	t.Helper()
	if got, err := c.Ref(t.Context(), ref); err != nil || got != want {
		t.Errorf("%s is at %q, %v; want %q", ref, got, err, want)
	}
}

func TestADeletedBranchDoesNotBlockAnother(t *testing.T) {
	t.Parallel()
	for deleted, created := range map[string]string{"chant": "chant/lifecycle", "work/dns": "work"} {
		remote := gittest.Bare(t)
		main := write(t, remote, "main", "a", "1")
		write(t, remote, deleted, "a", "2")
		c := openClone(t, remote)
		gittest.Run(t, remote, "branch", "-D", deleted)
		tip := write(t, remote, created, "a", "3")
		if err := c.Fetch(t.Context(), branchSpec(created)); err != nil {
			t.Fatal(err)
		}
		wantRef(t, c, trackingPrefix+created, tip)
		wantRef(t, c, trackingPrefix+"main", main)

		gittest.Run(t, remote, "branch", "-D", created)
		if err := c.Fetch(t.Context(), branchSpec(created)); !errors.Is(err, ErrUnknownRevision) {
			t.Errorf("fetching a deleted branch: %v", err)
		}
		wantRef(t, c, trackingPrefix+created, "")
	}
}

func TestOnlyOldLocksOfGitAreCleared(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	checkedOut, held := spoil(t, c, "chant/cache/tree/yarn.lock", ""), filepath.Join(c.Dir(), "refs", "heads", "held.lock")
	gittest.Touch(t, held)

	spoil(t, c, trackingPrefix+"main.lock", "")
	tip := write(t, remote, "main", "a", "2")
	if err := c.Fetch(t.Context(), branchSpec("main")); err != nil {
		t.Fatal(err)
	}
	wantRef(t, c, trackingPrefix+"main", tip)
	spoil(t, c, "refs/heads/ours.lock", "")
	if err := c.MoveRefs(t.Context(), Move{Ref: "refs/heads/ours", New: tip}); err != nil {
		t.Error(err)
	}
	spoil(t, c, "config.lock", "")
	if err := c.MoveRemote(t.Context(), remote+"/"); err != nil {
		t.Error(err)
	}
	for _, path := range []string{checkedOut, held} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
}

// withUnpushed returns a clone whose branch "ours" has a commit that its remote lacks.
func withUnpushed(t *testing.T) (c *Clone, remote, ours string) {
	t.Helper()
	remote = gittest.Bare(t)
	first := write(t, remote, "main", "a", "1")
	c = openClone(t, remote)
	ours = must[string](t)(c.WriteCommit(CommitSpec{Tree: gittest.Run(t, remote, "rev-parse", first+"^{tree}"), Message: "ours"}))
	if err := c.MoveRefs(t.Context(), Move{Ref: "refs/heads/ours", New: ours}, Move{Ref: "refs/chant/ledger-seen", New: first}); err != nil {
		t.Fatal(err)
	}
	return c, remote, ours
}

func TestABrokenCloneIsMadeAgainWithItsOwnRefs(t *testing.T) {
	t.Parallel()
	for file, restarts := range map[string]bool{trackingPrefix + "main": false, "packed-refs": false, "config": true, "HEAD": true} {
		c, remote, ours := withUnpushed(t)
		seen := gittest.Run(t, remote, "rev-parse", "main")
		spoil(t, c, file, "\x00\x00 [\n")
		tip := write(t, remote, "main", "a", "2")
		if restarts {
			c.Close()
			c = must[*Clone](t)(Open(t.Context(), c.Dir(), remote, Auth{}))
			t.Cleanup(c.Close)
		}
		_ = c.Fetch(t.Context(), branchSpec("main")) // it finds the damage
		if err := c.Fetch(t.Context(), branchSpec("main")); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if err := os.RemoveAll(c.Dir() + brokenSuffix); err != nil {
			t.Fatal(err)
		}
		wantRef(t, c, trackingPrefix+"main", tip)
		wantRef(t, c, "refs/heads/ours", ours)
		wantRef(t, c, "refs/chant/ledger-seen", seen)
		gittest.Run(t, c.Dir(), "rev-list", "--all", "--objects")
	}
}

func TestACloneWhoseOwnCommitsAreUnreadableStays(t *testing.T) {
	t.Parallel()
	c, remote, ours := withUnpushed(t)
	c.Close()
	spoil(t, c, filepath.Join("objects", ours[:2], ours[2:]), "")
	write(t, remote, "main", "a", "2")
	_ = c.Fetch(t.Context()) // it finds the damage
	if err := c.Fetch(t.Context()); err == nil || !strings.Contains(err.Error(), "move the clone away") {
		t.Errorf("the fetch ends with %v", err)
	}
	if refs, err := ownRefs(c.Dir()); err != nil || refs["refs/heads/ours"] != ours {
		t.Errorf("its own refs are %v, %v", refs, err)
	}
}

func TestOnlyRepeatedLocalFailuresMakeACloneAgain(t *testing.T) {
	t.Parallel()
	var h health
	now := time.Now()
	fail := func(stderr string) {
		for range maxFailures {
			res := exec.Result{ExitCode: 128, Stderr: []byte(stderr)}
			h.observe(res)
			_ = h.fetched(failure("git fetch", res))
		}
	}
	if fail("remote: error: loose object 1 is corrupt\nfatal: early EOF"); h.due(now) {
		t.Error("due after failures of the remote")
	}
	if fail("fatal: something new"); !h.due(now) {
		t.Error("not due after repeated failures")
	}
	h.cloned(now, nil)
	if fail("fatal: something new"); h.due(now) || !h.due(now.Add(clonePause)) {
		t.Error("the next attempt does not follow the pause")
	}
}

func TestRefusedCredentialsAreRenewedOnce(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	write(t, remote, "main", "a", "1")
	server := gittest.Serve(t, remote)
	server.Require("Basic bmV3Om5ldw==")
	header := "Authorization: Basic b2xkOm9sZA=="
	c := must[*Clone](t)(Open(t.Context(), filepath.Join(t.TempDir(), "clone"), server.URL, Auth{
		Header:  func(context.Context) (string, error) { return header, nil },
		Refused: func() bool { header = "Authorization: Basic bmV3Om5ldw=="; return true },
	}))
	t.Cleanup(c.Close)
	if err := c.Fetch(t.Context()); err != nil {
		t.Fatal(err)
	}
	server.Require("Basic b3RoZXI6b3RoZXI=")
	if _, err := c.RemoteRefs(t.Context(), "refs/heads/*"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("with credentials that stay wrong: %v", err)
	}
}
