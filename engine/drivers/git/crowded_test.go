package git

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// crowdedClone returns a remote with many tags, and a clone that has packed them.
func crowdedClone(t *testing.T) (remote string, c *Clone) {
	t.Helper()
	remote = gittest.Bare(t)
	write(t, remote, "main", "kept/a", "1", "dir/b", "1", "dir/c", "1")
	tip := write(t, remote, "main", "dir/b", "2")
	var packed strings.Builder
	for i := range 2 * manyRefs {
		fmt.Fprintf(&packed, "%s refs/tags/ci/green/%040d\n", tip, i)
	}
	if err := os.WriteFile(filepath.Join(remote, "packed-refs"), []byte(packed.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	c = openClone(t, remote)
	gittest.Run(t, c.Dir(), "pack-refs", "--all")
	if !c.repo.hasManyRefs() {
		t.Fatal("the clone is not crowded")
	}
	return remote, c
}

func TestACrowdedCloneFetchesExactlyWhatChanged(t *testing.T) {
	t.Parallel()
	remote, c := crowdedClone(t)
	const branch = "+refs/heads/main:refs/remotes/origin/main"
	specs := []string{branch, ciTagRefspec}
	for _, step := range []struct {
		change, outdated []string
	}{
		{[]string{"tag", "release"}, nil},
		{[]string{"tag", "ci/revoked/x", "main"}, []string{ciTagRefspec}},
		{[]string{"tag", "-f", "ci/revoked/x", "main^"}, []string{ciTagRefspec}},
		{[]string{"tag", "-d", "ci/revoked/x"}, []string{ciTagRefspec}},
		{[]string{"update-ref", "refs/heads/main", "main^"}, []string{branch}},
	} {
		if step.outdated == nil {
			step.change = append(step.change, "main")
		}
		gittest.Run(t, remote, step.change...)
		if got := must[[]string](t)(c.fetcher.outdated(t.Context(), specs)); !slices.Equal(got, step.outdated) {
			t.Errorf("after %q, %q are outdated, want %q", step.change, got, step.outdated)
		}
		if err := c.Fetch(t.Context(), specs...); err != nil {
			t.Fatal(err)
		}
		if got := must[[]string](t)(c.fetcher.outdated(t.Context(), specs)); len(got) > 0 {
			t.Errorf("after %q and a fetch, %q are outdated", step.change, got)
		}
	}
	gittest.Run(t, remote, "update-ref", "-d", "refs/heads/main")
	if err := c.Fetch(t.Context(), specs...); !errors.Is(err, ErrUnknownRevision) {
		t.Errorf("fetching a deleted branch: %v", err)
	}
}

func TestACrowdedClonePushesWholeCommits(t *testing.T) {
	t.Parallel()
	remote, c := crowdedClone(t)
	ctx, by := t.Context(), Signature{Person: Person{Name: "a", Email: "a@example.com"}, At: time.Unix(1, 0)}
	commit := func(parents []string, pairs ...string) string {
		base := ""
		if parents != nil {
			base = must[string](t)(c.TreeOf(ctx, parents[0]))
		}
		tree := must[string](t)(c.WriteTree(ctx, base, files(pairs...)))
		return must[string](t)(c.WriteCommit(CommitSpec{Tree: tree, Parents: parents, Author: by, Committer: by}))
	}
	tip := must[string](t)(c.Resolve(ctx, "refs/remotes/origin/main"))
	child := commit([]string{tip}, "dir/b", "3", "dir/new/d", "1", "z", "4")
	third := commit([]string{commit([]string{child}, "y", "5")}, "x", "6")
	orphan := commit(nil, "lease.json", "7")
	for _, push := range []struct {
		sha, ref, expected string
		outbox             bool
	}{
		{child, "refs/heads/main", tip, true},
		{third, "refs/heads/main", child, false},
		{orphan, "refs/chant/lease", "", true},
		{"", "refs/chant/lease", orphan, true},
	} {
		dir := c.pusher.packer.openOutbox(ctx, push.sha, push.expected)
		if _ = os.RemoveAll(dir); dir != "" != push.outbox {
			t.Errorf("%+v has the outbox %q", push, dir)
		}
		if err := c.PushRef(ctx, push.sha, push.ref, push.expected); err != nil {
			t.Fatal(err)
		}
		if got := gittest.Run(t, remote, "for-each-ref", "--format=%(objectname)", push.ref); got != push.sha {
			t.Errorf("%+v left the remote at %q", push, got)
		}
	}
	gittest.Run(t, remote, "fsck", "--strict")
	err := c.PushRef(ctx, commit([]string{child}, "late", "8"), "refs/heads/main", child)
	if rejected, ok := errors.AsType[*Rejected](err); !ok || !rejected.Stale {
		t.Errorf("a push on an old tip: %v", err)
	}
}

func TestAnOutboxHasAllTheHistoryThatGitLooksFor(t *testing.T) {
	t.Parallel()
	remote, dir := crowdedCheckout(t)
	c, _, parent := pushChild(t, dir)
	_, _, child := pushChild(t, dir)
	box := c.pusher.packer.openOutbox(t.Context(), child, parent)
	defer os.RemoveAll(box)
	res, err := c.cmd.run(t.Context(), call{args: []string{"rev-list", child}, objects: box, env: []string{shallowAt(box)}})
	if want := child + "\n" + parent + "\n"; err != nil || res.ExitCode != 0 || string(res.Stdout) != want {
		t.Errorf("git lists %s%s: %v", res.Stdout, res.Stderr, err)
	}
	if shallow := gittest.Run(t, remote, "rev-parse", "--is-shallow-repository"); shallow != "false" {
		t.Error("the pushes made the remote shallow")
	}
}
