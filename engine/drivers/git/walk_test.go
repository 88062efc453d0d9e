package git

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestAWalkEqualsGitLogOrDeclines(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	root := write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	tree := must[string](t)(c.TreeOf(t.Context(), root))
	const people = "author A <a@b> 5 +0100\ncommitter C <c@d> 7 -0200\n"
	for name, tt := range map[string]struct {
		text   string
		walked bool
	}{
		"plain":               {people + "\nx\n\nCo-authored-by: B <b@c>\n", true},
		"no message":          {people, true},
		"signed":              {people + "gpgsig a\n \n parent " + root + "\n\nx\n", true},
		"a late parent":       {people + "parent " + root + "\n\nx\n", true},
		"another encoding":    {people + "encoding ISO-8859-1\n\nCo-authored-by: \xe9 <b@c>\n", false},
		"a second committer":  {people + "committer D <d@e> 9 +0000\n\nx\n", false},
		"no committer's time": {"author A <a@b> 5 +0100\ncommitter C <c@d>\n\nx\n", false},
	} {
		sha := must[string](t)(c.objects.writeObject("commit", []byte("tree "+tree+"\nparent "+root+"\n"+tt.text)))
		got, walked := c.history.walk(t.Context(), sha, Walk{})
		if walked != tt.walked {
			t.Errorf("%s: walked is %t", name, walked)
		} else if walked {
			if diff := cmp.Diff(must[[]Commit](t)(c.history.log(t.Context(), nil, "", sha)), got); diff != "" {
				t.Errorf("%s: %s", name, diff)
			}
		}
	}
}

func TestALongHistoryNeedsGitLogOnce(t *testing.T) {
	t.Parallel()
	c := openClone(t, gittest.Bare(t))
	by := Signature{Person: Person{Name: "A", Email: "a@b"}, At: time.Unix(1, 0)}
	spec := CommitSpec{Author: by, Committer: by, Tree: must[string](t)(c.WriteTree(t.Context(), "", files("a", "1")))}
	grow := func() string {
		spec.Parents = []string{must[string](t)(c.WriteCommit(spec))}
		return spec.Parents[0]
	}
	for range 3 * nearby {
		grow()
	}
	line := must[[]Commit](t)(c.FirstParents(t.Context(), grow(), Walk{}))
	want := fmt.Sprint(line)
	line[0].Parents[0] = "changed by the caller"
	if got, walked := c.history.walk(t.Context(), grow(), Walk{}); !walked || len(got) != 3*nearby+2 || fmt.Sprint(got[1:]) != want {
		t.Errorf("walked is %t, with %d commits", walked, len(got))
	}
}

func TestMergedHasWhatTheMergesOfALineBringIn(t *testing.T) {
	t.Parallel()
	c := openClone(t, gittest.Bare(t))
	by := Signature{Person: Person{Name: "A", Email: "a@b"}, At: time.Unix(1, 0)}
	tree := must[string](t)(c.WriteTree(t.Context(), "", files("a", "1")))
	ids, names := map[string]string{}, map[string]string{}
	// The first parents are e, d, c, b and a. The branch of x and y starts at b, and that of z at a.
	for text := range strings.FieldsSeq("a: b:a c:b x:b y:x d:c,y z:a w:d e:d,w,z") {
		name, parents, _ := strings.Cut(text, ":")
		spec := CommitSpec{Author: by, Committer: by, Tree: tree, Message: name}
		for parent := range strings.FieldsFuncSeq(parents, func(r rune) bool { return r == ',' }) {
			spec.Parents = append(spec.Parents, ids[parent])
		}
		ids[name] = must[string](t)(c.WriteCommit(spec))
		names[ids[name]] = name
	}
	for _, tt := range []struct {
		tip    string
		max    int
		want   string
		walked bool
	}{{"e", 0, "w x y z", true}, {"e", 1, "w z", false}, {"e", 3, "w x y z", false}, {"d", 2, "x y", true}, {"d", 1, "x y", false}, {"c", 0, "", true}} {
		line := must[[]Commit](t)(c.FirstParents(t.Context(), ids[tt.tip], Walk{Max: tt.max}))
		var got []string
		for _, id := range must[[]string](t)(c.Merged(t.Context(), line)) {
			got = append(got, names[id])
		}
		slices.Sort(got)
		if _, walked := c.history.walkMerged(t.Context(), line); strings.Join(got, " ") != tt.want || walked != tt.walked {
			t.Errorf("%+v: got %v, and walked is %t", tt, got, walked)
		}
	}
}

func TestAShallowHistoryEndsAtItsBoundaryUntilDeepened(t *testing.T) {
	t.Parallel()
	remote, dir := gittest.Bare(t), t.TempDir()
	write(t, remote, "main", "a", "1")
	tip := write(t, remote, "main", "a", "2")
	gittest.Run(t, dir, "clone", "--quiet", "--depth=1", "file://"+remote, ".")
	c := must[*Clone](t)(Existing(t.Context(), dir, Access{}))
	t.Cleanup(c.Close)
	if got := must[Commit](t)(c.Commit(t.Context(), tip)); got.Parent != "" {
		t.Errorf("the boundary has the parent %s", got.Parent)
	}
	gittest.Run(t, dir, "fetch", "--quiet", "--unshallow")
	if got := must[[]Commit](t)(c.FirstParents(t.Context(), tip, Walk{})); len(got) != 2 {
		t.Errorf("%d commits, want 2", len(got))
	}
}
