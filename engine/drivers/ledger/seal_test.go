package ledger

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestAWriterRecognisesItsOwnCommits(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	own := OpenSealed(server(t, remote).clone, clock, []byte("key"), &acceptedInMemory{})
	first := add(t, own, "a").Tip
	pushed := foreign(t, remote, "file", "text")
	second := add(t, own, "b").Tip
	otherKey := add(t, OpenSealed(server(t, remote).clone, clock, []byte("other"), &acceptedInMemory{}), "c").Tip
	message := gittest.Run(t, remote, "log", "-1", "--format=%B", second)
	copied := gittest.Write(t, remote, gittest.Commit{Branch: Branch, Message: message, Files: map[string][]byte{"file": []byte("edited")}})
	tip := add(t, own, "d").Tip

	for since, want := range map[string][]string{"": {pushed, otherKey, copied}, first: {pushed, otherKey, copied}, second: {otherKey, copied}, copied: nil} {
		commits, err := own.Unsealed(t.Context(), since, tip)
		var got []string
		for _, c := range commits {
			got = append(got, c.SHA)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("since %q: got %v, %v, want %v", since, got, err, want)
		}
	}
}

// A merge can leave the last trusted commit off the first parents, and so drop what that commit added.
func TestAMergeCannotHideAnEdit(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	own := OpenSealed(server(t, remote).clone, clock, []byte("key"), &acceptedInMemory{})
	older := add(t, own, "approval").Tip
	trusted := add(t, own, "revocation").Tip
	merge := gittest.Write(t, remote, gittest.Commit{Branch: Branch, Message: "Merge", From: older, Merge: []string{trusted}})
	if _, err := own.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	commits, err := own.Unsealed(t.Context(), trusted, merge)
	if err != nil || len(commits) != 1 || commits[0].SHA != merge || commits[0].Parent != trusted {
		t.Errorf("got %+v, %v, want the merge, compared with %s", commits, err, trusted)
	}
}
