package applygates

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
)

func TestResolve(t *testing.T) {
	t.Parallel()
	declared := func(authors map[string]string) *project.Declaration {
		return &project.Declaration{Bot: &project.Bot{Authors: authors}}
	}
	tip := declared(map[string]string{"al@x": "github:al", "ci@x": "tool", "far@x": "gitlab:al", "moved@x": "tool", "new@x": "tool"})
	held := declared(map[string]string{"al@x": "github:al", "ci@x": "tool", "far@x": "gitlab:al", "moved@x": "github:al"})
	owners := MappedAuthors(engine.Instance{Kind: engine.GitHub, Host: "github.com"}.Login, tip, held)
	for address, want := range map[string]string{
		"al@x":                               "github:al",
		"ci@x":                               "",
		"far@x":                              "unresolved:far@x",
		"moved@x":                            "unresolved:moved@x",
		"new@x":                              "unresolved:new@x",
		"cursoragent@cursor.com":             "",
		"al@cursor.com":                      "unresolved:al@cursor.com",
		"1+copilot@users.noreply.github.com": "",
		"1+al@users.noreply.github.com":      "unresolved:1+al@users.noreply.github.com",
	} {
		if got := strings.Join(Resolve([]string{UnresolvedAuthor + address}, owners), " "); got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

func TestOnlyMapsAuthors(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		rules           string
		emptyRoot, want bool
	}{{"authors", true, true}, {"authors", false, false}, {"approvers authors", true, false}, {"", true, false}} {
		doc := &changeset.Document{Members: []changeset.Member{{Member: project.RulesMember}, {Member: "app"}}}
		for name := range strings.FieldsSeq(tt.rules) {
			doc.Entries = append(doc.Entries, changeset.Entry{Member: project.RulesMember, Address: "rule." + name})
		}
		if got := OnlyMapsAuthors(doc, map[string]bool{"app": tt.emptyRoot}); got != tt.want {
			t.Errorf("%+v: got %t", tt, got)
		}
	}
}
