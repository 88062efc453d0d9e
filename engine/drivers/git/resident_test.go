package git

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func running(r *resident) *conversation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.live
}

func move(t *testing.T, c *Clone, m Move) {
	t.Helper()
	if err := c.MoveRefs(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

func TestResidentProcessesSeeWhatOthersChange(t *testing.T) {
	t.Parallel()
	const ref = "refs/heads/x"
	remote := gittest.Bare(t)
	at := write(t, remote, "main", "a", "0")
	c := openClone(t, remote)
	move(t, c, Move{Ref: ref, New: at})
	must[string](t)(c.Ref(t.Context(), ref))
	reader, updater := running(&c.objects.cat.resident), running(c.refs.updater)
	for _, content := range []string{"1", "2"} {
		next := write(t, remote, "main", "a", content)
		gittest.Run(t, c.Dir(), "fetch", "--quiet", "origin", "main:"+ref)
		gittest.Run(t, c.Dir(), "gc", "--quiet", "--prune=now")
		dir := filepath.Join(t.TempDir(), "tree")
		if err := c.Worktree(t.Context(), ref, dir); err != nil {
			t.Fatal(err)
		}
		if got := string(must[[]byte](t)(os.ReadFile(filepath.Join(dir, "a")))); got != content {
			t.Errorf("read %q, want %q", got, content)
		}
		move(t, c, Move{Ref: ref, Old: next, New: at})
	}
	if running(&c.objects.cat.resident) != reader || running(c.refs.updater) != updater {
		t.Error("a process was replaced")
	}
	gittest.Run(t, c.Dir(), "update-ref", "-d", ref)
	if err := c.MoveRefs(t.Context(), Move{Ref: "refs/heads/y", New: at}, Move{Ref: ref, Old: at}); !errors.Is(err, ErrRefMoved) {
		t.Errorf("moving a deleted ref: %v", err)
	}
	move(t, c, Move{Ref: "refs/heads/y", New: at}) // the failed transaction did not create it
}

func TestIdleProcessesEndWithoutClose(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	move(t, c, Move{Ref: "refs/heads/x", New: sha})
	must[Commit](t)(c.Commit(t.Context(), sha))
	for _, r := range []*resident{&c.objects.cat.resident, c.refs.updater} {
		v := running(r)
		if !r.idle.Reset(0) {
			t.Fatal("no idle timer runs")
		}
		_ = v.wait()
		if running(r) != nil {
			t.Error("the process is still in use")
		}
	}
	if _, found := c.objects.cat.parsed(sha); found {
		t.Error("the commit is still in memory")
	}
	move(t, c, Move{Ref: "refs/heads/x", Old: sha})
}

func TestTheLeastRecentlyUsedProcessMakesRoom(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	shared := &residentSet{limit: 2}
	var clones [3]*Clone
	for i := range clones {
		clones[i] = openClone(t, remote)
		clones[i].objects.cat.end()
		clones[i].refs.updater.end()
		clones[i].repo.residents = shared
	}
	read := func(i int) {
		t.Helper()
		if got := must[object](t)(clones[i].objects.cat.info(t.Context(), sha)); got.oid != sha {
			t.Fatalf("read %s, want %s", got.oid, sha)
		}
	}
	expect := func(want [3]bool) {
		t.Helper()
		var got [3]bool
		for i, c := range clones {
			got[i] = running(&c.objects.cat.resident) != nil
		}
		if got != want {
			t.Fatalf("running: %v, want %v", got, want)
		}
	}
	read(0)
	read(1)
	second := running(&clones[1].objects.cat.resident)
	read(0)
	read(2)
	expect([3]bool{true, false, true})
	_ = second.wait() // returns only once the process has ended

	clones[0].objects.cat.mu.Lock() // as during a request
	read(1)
	clones[0].objects.cat.mu.Unlock()
	expect([3]bool{true, true, true})
}

func TestAProcessThatDiedWhileIdleIsReplaced(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	move(t, c, Move{Ref: "refs/heads/x", New: sha})
	must[string](t)(c.Resolve(t.Context(), sha))
	for _, r := range []*resident{&c.objects.cat.resident, c.refs.updater} {
		v := running(r)
		if err := v.send("nonsense\x00\n"); err != nil || v.wait() == nil {
			t.Fatalf("git %s did not fail: %v", r.args[0], err)
		}
	}
	move(t, c, Move{Ref: "refs/heads/x", Old: sha})
	if err := c.objects.cat.stream(t.Context(), func(v *conversation) error { return v.send("") }); err != nil {
		t.Error(err)
	}
}

func TestARemovedRepositoryIsAnErrorUntilItIsBack(t *testing.T) {
	t.Parallel()
	const ref = "refs/heads/main"
	dir := gittest.Bare(t)
	write(t, dir, "main", "a", "1")
	c := must[*Clone](t)(Existing(t.Context(), dir, Access{}))
	t.Cleanup(c.Close)
	old := must[string](t)(c.Ref(t.Context(), ref))
	move(t, c, Move{Ref: "refs/heads/x", New: old})
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if got, err := c.Ref(t.Context(), ref); err == nil {
		t.Errorf("the ref reads as %q", got)
	}
	if tags, err := c.CITags(t.Context()); err == nil {
		t.Errorf("the tags read as %v", tags)
	}
	if err := os.Rename(gittest.Bare(t), dir); err != nil {
		t.Fatal(err)
	}
	want := write(t, dir, "main", "a", "2")
	if got := must[string](t)(c.Ref(t.Context(), ref)); got != want {
		t.Errorf("at %s, want %s", got, want)
	}
	move(t, c, Move{Ref: "refs/heads/x", New: want})
}

func TestCancellingEndsAnExchangeThatHangs(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	for name, run := range map[string]func(context.Context, func(*conversation) error) error{
		"stream": c.objects.cat.stream,
		"request": func(ctx context.Context, exchange func(*conversation) error) error {
			c.refs.updater.mu.Lock()
			defer c.refs.updater.mu.Unlock()
			return c.refs.updater.request(ctx, exchange)
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		var hung *conversation
		err := run(ctx, func(v *conversation) error {
			hung = v
			cancel()
			_, err := v.line() // nothing was asked
			return err
		})
		cancel()
		if _ = hung.wait(); err == nil || errors.Is(err, io.EOF) {
			t.Errorf("%s: %v", name, err)
		}
		if err := c.MoveRefs(ctx, Move{Ref: "refs/heads/" + name, New: sha}); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: a cancelled move: %v", name, err)
		}
		move(t, c, Move{Ref: "refs/heads/" + name, New: must[string](t)(c.Resolve(t.Context(), sha))})
	}
}
