package pages

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func TestALargePlanStillShowsItsLastDestroy(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{Members: []changeset.Member{{Member: "net"}}}
	size := []changeset.Attribute{{Path: "size", After: digest.IntOf(2)}}
	for i := range maxChanges + 1 {
		doc.Entries = append(doc.Entries, changeset.Entry{Member: "net", Address: fmt.Sprint("t.r", i), Action: changeset.Update, Attributes: size})
	}
	doc.Entries = append(doc.Entries, changeset.Entry{Member: "net", Address: "t.z", Action: changeset.Delete})
	var page Plan
	page.Fill(doc, nil)
	if got := page.Members[0].Changes; len(got) != 2 || got[1].Name != "t.z" || page.Shown() != maxChanges+1 || page.Found != maxChanges+2 {
		t.Errorf("%d blocks show %d of %d changes", len(got), page.Shown(), page.Found)
	}
}
