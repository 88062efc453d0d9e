//go:build soak

package gitea_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// A repository keeps its ID through a rename, and so keeps everything that is stored about it.
func TestARepositoryIsRenamedBetweenMergeAndGreen(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	w.serve()
	p := w.propose("renamed", "Rename", w.edits(appTF, "listens in", "rests in"))
	w.reviews("alice", p, "Looks right.\n\n"+w.line(p, p.op()))
	w.noted(p, "Approved by ")
	sha := w.merges(p, "merge")
	w.as(giteatest.Admin, "PATCH", "", object{"name": "platform"}, nil)
	w.repo = w.org + "/platform"
	w.green(sha)
	w.status(p.head, "chant/apply", "success", "applied")
	w.holds("rests in")
	if url := w.note(p).URL; !strings.Contains(url, "/"+w.repo+"/pulls/") {
		t.Errorf("the note is at %s", url)
	}
}

func TestASweepFindsWhatNoDeliveryTold(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	w.serve()
	w.losing = true
	p := w.propose("lost", "Lose", w.edits(appTF, "listens in", "hides in"))
	w.approved(p)
	w.green(w.merges(p, "merge"))
	w.status(p.head, "chant/apply", "success", "applied")
	w.holds("hides in")
	if w.lost == 0 {
		t.Error("no delivery was lost")
	}
}
