package lease

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestLeasesPassRulesOnCommits(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), remote, git.Auth{
		Account: func(context.Context) (git.Person, error) {
			return git.Person{Name: "robot", Email: "robot@example.com"}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	gittest.Hook(t, remote, "pre-receive", `while read old new ref; do
  case $new in *[!0]*) ;; *) continue ;; esac
  [ "$(git cat-file -t $new)" = commit ] || { echo "$ref must point to a commit"; exit 1; }
  [ "$(git log --format='%ae %ce %B' $new)" = "robot@example.com robot@example.com Hold a lease" ] || { git log $new; exit 1; }
done`)
	x := acquire(t, Open(clone, "a", newClock().clock()))
	_, err = open(t, remote, "b", newClock()).Acquire(t.Context(), key, "op", DefaultTTL)
	wantHeld(t, err, "a")
	wantErr(t, x.Renew(t.Context()), nil)
	wantErr(t, x.Release(t.Context()), nil)
}

// earlier reads and writes a lease as the releases that stored it as a blob do.
type earlier struct{ *Leases }

// look returns the lease's object, as those releases read it. After an error here, they do nothing with the lease.
func (e earlier) look(t *testing.T) (string, error) {
	t.Helper()
	wantErr(t, e.clone.Fetch(t.Context(), "+refs/chant/lease/"+key+"*:refs/chant/lease-remote/"+key+"*"), nil)
	oid, err := e.clone.Ref(t.Context(), "refs/chant/lease-remote/"+key)
	if oid != "" {
		_, err = e.clone.ReadBlob(t.Context(), oid)
	}
	return oid, err
}

func (e earlier) put(t *testing.T, expected, renewal string) (string, error) {
	t.Helper()
	oid, err := e.clone.WriteBlob([]byte(`{"op":"apply-prod","holder":"old","token":"t","acquiredAt":"2026-11-30T10:00:00.000Z",` +
		`"expiresAt":"2026-11-30T10:05:00.000Z"` + renewal + `}`))
	wantErr(t, err, nil)
	return oid, e.clone.PushRef(t.Context(), oid, "refs/chant/lease/"+key, expected)
}

func TestEarlierReleasesAndThisOneExcludeEachOther(t *testing.T) {
	t.Parallel()
	remote, c := gittest.Bare(t), newClock()
	old, l := earlier{open(t, remote, "old", newClock())}, open(t, remote, "new", c)
	blob, err := old.put(t, "", "")
	wantErr(t, err, nil)
	_, err = l.Acquire(t.Context(), key, "op", DefaultTTL)
	wantHeld(t, err, "old")
	c.pass(DefaultTTL)
	blob, err = old.put(t, blob, `,"renewedAt":"2026-11-30T10:00:00.000Z"`)
	wantErr(t, err, nil)
	wantHeld(t, l.Unlock(t.Context(), key), "old")

	c.pass(DefaultTTL)
	x := acquire(t, l)
	if _, err := old.look(t); err == nil || !strings.Contains(err.Error(), "is a commit, not a blob") {
		t.Errorf("an earlier release reads the lease with %v", err)
	}
	for _, seen := range []string{"", blob} {
		if _, err := old.put(t, seen, ""); err == nil {
			t.Errorf("an earlier release that last saw %q replaced the lease", seen)
		}
	}
	wantErr(t, x.Release(t.Context()), nil)
	if oid, err := old.look(t); oid != "" || err != nil {
		t.Errorf("after the release it sees %q, %v", oid, err)
	}
}

func TestACommitWithoutARecordExpires(t *testing.T) {
	t.Parallel()
	remote, c := gittest.Bare(t), newClock()
	gittest.Run(t, remote, "update-ref", refOf(key), gittest.Write(t, remote, gittest.Commit{Branch: "main"}))
	l := open(t, remote, "a", c)
	_, err := l.Acquire(t.Context(), key, "op", DefaultTTL)
	wantHeld(t, err, "")
	c.pass(MaxTTL)
	acquire(t, l)
}
