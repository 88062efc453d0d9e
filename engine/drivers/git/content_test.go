package git

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func wantFiles(t *testing.T, c *Clone, commit string, want map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	if err := c.Worktree(t.Context(), commit, dir); err != nil {
		t.Fatal(err)
	}
	for name, text := range want {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != text {
			t.Errorf("%s = %q, %v; want %q", name, got, err, text)
		}
	}
	for range 2 { // first from the previous commit's spare worktree, then from its own
		b := borrow(t, c, commit)
		b.keep = true
		if err := b.Release(); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func wantContentError(t *testing.T, c *Clone, commit, path, reason string) {
	t.Helper()
	err := c.Worktree(t.Context(), commit, t.TempDir())
	if e, ok := errors.AsType[*ContentError](err); !ok || e.Path != path || !strings.Contains(e.Reason, reason) {
		t.Errorf("got %v, want an error for %s that says %q", err, path, reason)
	}
}

// pin commits a submodule at mods/sub on main.
func pin(t *testing.T, repo, address, commit string) string {
	t.Helper()
	write(t, repo, "main", ".gitmodules", "[submodule \"a.b\"]\npath = mods/sub\nurl = "+address+"\n")
	gittest.Run(t, repo, "read-tree", "main")
	gittest.Run(t, repo, "update-index", "--add", "--cacheinfo", "160000,"+commit+",mods/sub")
	sha := gittest.Run(t, repo, "commit-tree", "-m", "pin", "-p", "main", gittest.Run(t, repo, "write-tree"))
	gittest.Run(t, repo, "update-ref", "refs/heads/main", sha)
	return sha
}

func bearer(token string) Auth {
	return Auth{Header: func(context.Context) (string, error) { return "Authorization: Bearer " + token, nil }}
}

func TestWorktreeConvertsWithoutRunningFilters(t *testing.T) {
	t.Parallel()
	repo := gittest.Bare(t)
	sha := write(t, repo, "main",
		".gitattributes", "[attr]dos text eol=crlf\n*.cmd dos filter=x\n*.ps1 working-tree-encoding=UTF-16LE\n",
		"unix/.gitattributes", "*.cmd eol=lf\n", "a b.cmd", "a\n", "unix/a.cmd", "a\n", "a.ps1", "a")
	gittest.Run(t, repo, "config", "filter.x.smudge", "echo filtered")
	c := must[*Clone](t)(Existing(t.Context(), repo, Access{}))
	defer c.Close()
	wantFiles(t, c, sha, map[string]string{"a b.cmd": "a\r\n", "unix/a.cmd": "a\n", "a.ps1": "a\x00"})
}

func TestServerFetchesNestedSubmodules(t *testing.T) {
	t.Parallel()
	top, middle, leaf := gittest.Bare(t), gittest.Bare(t), gittest.Bare(t)
	servers := map[string]*gittest.Server{"/acme/middle.git": gittest.Serve(t, middle), "/leaf.git": gittest.Serve(t, leaf)}
	for _, s := range servers {
		s.Require("Bearer token")
	}
	content := write(t, leaf, "main", ".gitattributes", "*.cmd eol=crlf\n", "a.cmd", "pinned\n")
	write(t, leaf, "main", "a.cmd", "newer\n")
	good := pin(t, top, "git@127.0.0.1:acme/middle.git", pin(t, middle, "../leaf.git", content))
	unlisted := pin(t, top, servers["/leaf.git"].URL, content)
	local := pin(t, top, leaf, content)
	unpushed := pin(t, top, "ssh://git@127.0.0.1:22/leaf.git", strings.Repeat("1", 40))
	skipped := pin(t, top, leaf+"\nupdate = none", content)
	c := openClone(t, top)
	c.cmd.auth = bearer("token")
	c.cmd.auth.Allowed = func(_ context.Context, u *url.URL) (Source, bool, error) {
		if s := servers[u.Path]; s != nil {
			return Source{URL: s.URL, Auth: bearer("token")}, true, nil
		}
		return Source{}, false, nil
	}
	want := map[string]string{"mods/sub/mods/sub/a.cmd": "pinned\r\n"}
	wantFiles(t, c, good, want)
	wantContentError(t, c, unlisted, "mods/sub", "submoduleRepositories")
	wantContentError(t, c, local, "mods/sub", "kind of address")
	wantContentError(t, c, unpushed, "mods/sub", "push it")
	if _, err := os.Stat(filepath.Join(wantFiles(t, c, skipped, nil), "mods/sub")); err == nil {
		t.Error("a skipped submodule left an empty directory")
	}
	for _, s := range servers {
		s.SetDown(true)
	}
	wantFiles(t, c, good, want)
}

func TestCheckoutFetchesSubmoduleWithItsOwnCredentials(t *testing.T) {
	t.Parallel()
	top, leaf := gittest.Bare(t), gittest.Bare(t)
	server := gittest.Serve(t, leaf)
	server.Require("Bearer job")
	sha := pin(t, top, "../", write(t, leaf, "main", "a", "1"))
	gittest.Run(t, top, "remote", "add", "origin", server.URL+"top.git")
	c := must[*Clone](t)(Existing(t.Context(), top, Access{}))
	defer c.Close()
	wantContentError(t, c, sha, "mods/sub", "git submodule update")
	gittest.Run(t, top, "config", "http."+server.URL+".extraheader", "Authorization: Bearer job")
	wantFiles(t, c, sha, map[string]string{"mods/sub/a": "1"})
}

func TestRelativeAddressKeepsItsHost(t *testing.T) {
	t.Parallel()
	for _, tt := range [][3]string{
		{"https://u:p@h/a/b.git", "../c.git", "https://u:p@h/a/c.git"},
		{"https://u:p@h/a/b.git", "../../../other/c", "https://u:p@h/other/c"},
		{"git@h:a/b.git", "../../x/c.git", "git@h:x/c.git"},
		{"/srv/b.git", "./c", "/srv/b.git/c"},
	} {
		if got := resolveAddress(tt[0], tt[1]); got != tt[2] {
			t.Errorf("%s from %s = %s, want %s", tt[1], tt[0], got, tt[2])
		}
	}
}

func TestServerFetchesLFSContent(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "git-lfs")
	oid := fmt.Sprintf("%x", sha256.Sum256([]byte("real")))
	var leaked atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/vnd.git-lfs+json")
		switch token := r.Header.Get("Authorization"); {
		case r.URL.Path == "/a.git/info/lfs/objects/batch" && token == "Bearer token":
			_, _ = fmt.Fprintf(w, `{"objects":[{"oid":%q,"size":4,"actions":{"download":{"href":"http://%s/object"}}}]}`, oid, r.Host)
		case token != "":
			leaked.Store(true)
		case r.URL.Path == "/object":
			_, _ = w.Write([]byte("real"))
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer web.Close()
	repo := gittest.Bare(t)
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + oid + "\nsize 4\n"
	good := write(t, repo, "main", ".gitattributes", "*.bin filter=lfs -text\n", "d/a.bin", pointer, "plain.bin", "plain", "example.txt", pointer)
	elsewhere := write(t, repo, "main", ".lfsconfig", "[lfs]\nurl = "+web.URL+"/other.git/info/lfs\n")
	c := openClone(t, repo)
	c.cmd.auth = bearer("token")
	if err := c.MoveRemote(t.Context(), web.URL+"/a.git"); err != nil {
		t.Fatal(err)
	}
	wantContentError(t, c, elsewhere, "d/a.bin", "git lfs fetch")
	wantFiles(t, c, good, map[string]string{"d/a.bin": "real", "plain.bin": "plain", "example.txt": pointer})
	if leaked.Load() {
		t.Error("the token reached another address")
	}
	gittest.Touch(t, filepath.Join(c.repo.gitDir(), "lfs/objects", oid[:2], oid[2:4], oid))
	wantContentError(t, c, good, "d/a.bin", "checksum")
}

func TestDeepenFetchesHistoryAndBranches(t *testing.T) {
	t.Parallel()
	repo, dir := gittest.Bare(t), t.TempDir()
	first := write(t, repo, "main", "a", "1")
	gittest.Write(t, repo, gittest.Commit{Branch: "change", From: first})
	gittest.Run(t, dir, "clone", "-q", "--depth=1", "-b", "change", "file://"+repo, ".")
	c := must[*Clone](t)(Existing(t.Context(), dir, Access{}))
	defer c.Close()
	if !c.Shallow() {
		t.Fatal("not reported as shallow")
	}
	if err := c.Deepen(t.Context(), "ledger"); err != nil || c.Shallow() {
		t.Fatalf("still shallow: %v", err)
	}
	if got := gittest.Run(t, dir, "merge-base", "HEAD", "origin/main"); got != first {
		t.Errorf("merge base = %s, want %s", got, first)
	}
}
