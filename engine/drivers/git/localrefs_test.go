package git

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestLocalRefsEqualThoseThatGitLists(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	one, two := write(t, remote, "main", "a", "1"), write(t, remote, "main", "a", "2")
	c := openClone(t, remote)
	for _, command := range []string{
		"tag ci/a " + one, "tag -m x ci/deep/b " + one, "tag cix " + one, "pack-refs --all", "tag -f ci/a " + two,
		"tag ci/0 " + two, "tag ci/b " + two, "tag ci/deep-er " + two, "tag ci/z " + two,
		"tag -d ci/deep/b", "symbolic-ref refs/tags/ci/link refs/tags/cix",
	} {
		gittest.Run(t, c.Dir(), strings.Fields(command)...)
		gittest.Touch(t, filepath.Join(c.Dir(), "refs/tags/ci/c.lock"))
		for _, prefix := range []string{"refs/tags/ci/", "refs/tags/ci", "refs/none/"} {
			var want []namedRef
			for line := range strings.Lines(gittest.Run(t, c.Dir(), "for-each-ref", "--format=%(refname) %(objectname)")) {
				if f := strings.Fields(line); strings.HasPrefix(f[0], prefix) {
					want = append(want, namedRef{f[0], f[1]})
				}
			}
			if got := must[[]namedRef](t)(c.refs.localRefs(t.Context(), prefix)); !slices.Equal(got, want) {
				t.Errorf("%s after %s: got %v, want %v", prefix, command, got, want)
			}
		}
	}
}

func TestValidRefAgreesWithGit(t *testing.T) {
	t.Parallel()
	c := openClone(t, gittest.Bare(t))
	for _, name := range []string{"a/b.c", "é@", "a./b", "-a", "", "a/", "a//b", ".a", "a/.b", "a.", "a..b", "a.lock", "a.lock/b", "a@{b", "a b", "a\x7f", "a:b", "a*", "a?", "a[", `a\`, "a~", "a^"} {
		_, err := c.cmd.git(t.Context(), "check-ref-format", "refs/tags/"+name)
		if got := validRef("refs/tags/" + name); got != (err == nil) {
			t.Errorf("%q: valid is %t, git says %v", name, got, err)
		}
	}
}
