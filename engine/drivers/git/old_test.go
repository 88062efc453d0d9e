package git

import (
	"bytes"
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

// oldClone is a crowded clone of a remote over smart HTTP.
func oldClone(t *testing.T) (c *Clone, remote string, server *gittest.Server) {
	t.Helper()
	remote, c = crowdedClone(t)
	server = gittest.Serve(t, remote)
	check(t, c.MoveRemote(t.Context(), server.URL))
	check(t, c.Fetch(t.Context(), mainSpec, ciTagRefspec))
	return c, remote, server
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTagsThatAreReadAreAsNewAsTheLastFetch(t *testing.T) {
	t.Parallel()
	c, remote, server := oldClone(t)
	packed := fmt.Sprintf("ci/green/%040d", 7)
	names := []string{packed, "ci/revoked/x"}
	for _, change := range [][]string{
		{"tag", "-m", "revoked", "ci/revoked/x", "main"},
		{"tag", "-f", packed, "main^"},
		{"tag", "-d", packed},
		{"tag", "-d", "ci/revoked/x"},
	} {
		gittest.Run(t, remote, change...)
		gittest.Run(t, remote, "tag", "-f", "ci/green/unread", "main")
		check(t, c.Fetch(t.Context(), mainSpec, ciTagRefspec))
		check(t, c.UpdateTags(t.Context(), names...))
		var got []string
		for _, tag := range must[[]TagRef](t)(c.Tags(t.Context(), append(names, "ci/green/unread")...)) {
			got = append(got, tag.Object)
		}
		if want := strings.Fields(gittest.Run(t, remote, append([]string{"for-each-ref", "--format=%(objectname)"}, tagRefs(names)...)...)); !slices.Equal(got, want) {
			t.Errorf("after %q: %q, want %q", change, got, want)
		}
		before := server.Requests("git-upload-pack")
		check(t, c.UpdateTags(t.Context(), names...))
		if n := server.Requests("git-upload-pack") - before; n != 0 {
			t.Errorf("%d requests without a fetch in between", n)
		}
	}
	if all := must[[]TagRef](t)(c.CITags(t.Context())); len(all) != 2*manyRefs || all[len(all)-1].Name != "ci/green/unread" {
		t.Errorf("the list of all tags has %d", len(all))
	}
	check(t, c.Fetch(t.Context(), mainSpec, ciTagRefspec))
	server.SetDown(true)
	if err := c.UpdateTags(t.Context(), names...); !errors.Is(err, ErrUnreachable) {
		t.Errorf("updating tags without the remote: %v", err)
	}
}

func TestAnOldCloneFetchesWithoutReadingItsTags(t *testing.T) {
	t.Parallel()
	c, remote, _ := oldClone(t)
	const pattern = "+refs/heads/side*:refs/remotes/origin/side*"
	write(t, remote, "side", "a", "1")
	check(t, c.Fetch(t.Context(), pattern))
	gittest.Run(t, c.Dir(), "pack-refs", "--all")
	gittest.Run(t, remote, "update-ref", "-d", "refs/heads/side")
	check(t, c.Fetch(t.Context(), pattern))
	if left := must[string](t)(c.Ref(t.Context(), "refs/remotes/origin/side")); left != "" {
		t.Error("a deleted branch is still here")
	}
	// Add a tag whose object is missing, so that git fails if the fetch reads the tags.
	file := filepath.Join(c.Dir(), "packed-refs")
	check(t, os.WriteFile(file, append(must[[]byte](t)(os.ReadFile(file)), strings.Repeat("1", 40)+" refs/tags/zz\n"...), 0o600))
	moved := write(t, remote, "main", "a", "2")
	check(t, c.Fetch(t.Context(), mainSpec, ciTagRefspec))
	if origin(t, c) != moved {
		t.Error("main was not fetched")
	}
}

func TestManyFetchedTagsArePacked(t *testing.T) {
	t.Parallel()
	remote, _ := crowdedClone(t)
	if c := openClone(t, remote); c.repo.manyLooseTags() || !c.repo.hasManyRefs() {
		t.Error("the tags are still in files")
	}
}

// child stores a commit that adds files to a parent, which may be "".
func child(t *testing.T, c *Clone, parent string, added map[string][]byte) string {
	t.Helper()
	spec := CommitSpec{Author: Signature{Name: "a", Email: "a@example.com", At: time.Unix(1, 0)}}
	spec.Committer = spec.Author
	if parent != "" {
		spec.Parents = []string{parent}
		spec.Tree = must[string](t)(c.TreeOf(t.Context(), parent))
	}
	spec.Tree = must[string](t)(c.WriteTree(t.Context(), spec.Tree, added))
	return must[string](t)(c.WriteCommit(spec))
}

func TestAnOldClonePushesWithoutTheListOfRefs(t *testing.T) {
	t.Parallel()
	c, remote, server := oldClone(t)
	gittest.Run(t, remote, "config", "receive.fsckObjects", "true")
	gittest.Run(t, remote, "config", "receive.advertisePushOptions", "true")
	ctx, tip := t.Context(), origin(t, c)
	many := map[string][]byte{}
	for i := range 3000 {
		many[fmt.Sprintf("flat/%d", i)] = []byte("the same")
	}
	const lease = "refs/chant/lease/a"
	before := server.Requests("info/refs")
	first := child(t, c, tip, many)
	check(t, c.PushRef(ctx, first, "refs/heads/main", tip))
	held := child(t, c, "", files("record", "1"))
	check(t, c.PushRef(ctx, held, lease, ""))
	second := child(t, c, first, files("flat/2000b", "new", "dir/b", "3"))
	if pack := must[[]byte](t)(c.pusher.packer.thinPack(ctx, second, first)); len(pack) > 1000 {
		t.Errorf("two small files take %d bytes", len(pack))
	}
	check(t, c.PushAndDelete(ctx, Move{Ref: "refs/heads/main", Old: first, New: second}, lease, held))
	check(t, c.PushTag(ctx, "ci/green/new", second, "green\n", time.Unix(1, 0), "ci.skip"))
	if n := server.Requests("info/refs") - before; n != 1 {
		t.Errorf("four pushes asked for the list of refs %d times", n)
	}
	gittest.Run(t, remote, "fsck", "--strict")
	if got := gittest.Run(t, remote, "for-each-ref", "--format=%(objectname)%(*objectname)", "refs/heads", "refs/chant"); got != second || origin(t, c) != second {
		t.Errorf("the remote has %s and the tracking ref %s, want %s", got, origin(t, c), second)
	}
	if tags := must[[]TagRef](t)(c.Tags(ctx, "ci/green/new")); len(tags) != 1 || tags[0].Object != gittest.Run(t, remote, "rev-parse", "ci/green/new") {
		t.Errorf("the tag here is %v", tags)
	}
}

func TestAnOldCloneReportsAFailedPushAsGitDoes(t *testing.T) {
	t.Parallel()
	c, remote, server := oldClone(t)
	ctx, tip := t.Context(), origin(t, c)
	next := child(t, c, tip, files("a", "1"))
	const lease = "refs/chant/lease/a"
	gittest.Run(t, remote, "update-ref", lease, tip)
	for name, err := range map[string]error{
		"a ref that exists":                c.PushRef(ctx, child(t, c, "", files("a", "1")), lease, ""),
		"a deletion from an unknown value": c.PushRef(ctx, "", lease, next),
	} {
		if rejected, ok := errors.AsType[*Rejected](err); !ok || !rejected.Stale || gittest.Run(t, remote, "rev-parse", lease) != tip {
			t.Errorf("%s: %v", name, err)
		}
	}
	server.MuteNextPush()
	if err := c.PushRef(ctx, next, "refs/heads/main", tip); !errors.Is(err, ErrUnreachable) {
		t.Errorf("a push without an answer: %v", err)
	}
	if c.http.capabilities(ctx) != nil {
		t.Error("git does not do the next push")
	}
	c.http.receiver.unanswered = time.Time{}
	gittest.Hook(t, remote, "pre-receive", "echo protected >&2; exit 1")
	err := c.PushRef(ctx, child(t, c, next, files("a", "2")), "refs/heads/main", next)
	if rejected, forbidden := Forbidden(err); !forbidden || rejected.Remote != "protected" {
		t.Errorf("a refused push: %v", err)
	}
}

func TestALineIsReadOnceAndEqualsGits(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	write(t, remote, "main", "a", "0")
	c := openClone(t, remote)
	var last []Commit
	for i := range 6 {
		if i == 4 {
			gittest.Run(t, remote, "update-ref", "refs/heads/main", "main~2")
		}
		tip := write(t, remote, "main", "a", fmt.Sprint(i+1))
		check(t, c.Fetch(t.Context(), mainSpec))
		last = must[[]Commit](t)(c.Line(t.Context(), tip))
		var got bytes.Buffer
		for _, commit := range last {
			fmt.Fprintln(&got, commit.SHA)
		}
		if want := gittest.Run(t, remote, "rev-list", "--first-parent", tip); strings.TrimSpace(got.String()) != want {
			t.Fatalf("round %d: got\n%swant\n%s", i, &got, want)
		}
	}
	c.Close()
	if again := must[[]Commit](t)(c.Line(t.Context(), last[1].SHA)); &again[0] != &last[1] {
		t.Error("a known line was read again")
	}
}
