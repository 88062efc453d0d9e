package cover_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
)

func TestAValueVariesOnceThreePlansOfTheSameCodeDiffer(t *testing.T) {
	t.Parallel()
	plan := func(source, value string) cover.Side {
		input := digest.ObjectOf(map[string]digest.Value{"size": digest.StringOf("large"), "nonce": digest.StringOf(value)})
		entry := changeset.Entry{Member: "app", Address: "t.r[0]", Action: changeset.Update, Attributes: []changeset.Attribute{{Path: "input", After: input}}}
		return cover.Side{Doc: &changeset.Document{Entries: []changeset.Entry{entry}}, Sources: map[string]string{"app": source}}
	}
	for name, c := range map[string]struct {
		earlier []cover.Side
		want    []string
	}{
		"two other values":        {[]cover.Side{plan("s", "a"), plan("s", "b")}, []string{"t.r.input.nonce"}},
		"one change":              {[]cover.Side{plan("s", "a"), plan("s", "a")}, nil},
		"one change, and back":    {[]cover.Side{plan("s", "c"), plan("s", "b")}, nil},
		"a change of the code":    {[]cover.Side{plan("old", "a"), plan("s", "b")}, nil},
		"a plan that is not kept": {[]cover.Side{{Sources: map[string]string{"app": "s"}}, plan("s", "b")}, nil},
	} {
		if got := cover.Varying(c.earlier, plan("s", "c"), "app"); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
