package project

import (
	"maps"
	"strings"
	"testing"
)

func withAuthors(authors string) string { return with(`"x-bot":{"authors":` + authors + `}`) }

func TestAuthorsAreReadInLowerCase(t *testing.T) {
	t.Parallel()
	got := declare(t, withAuthors(`{"Al@Laptop.local": "Gitea@git.x:Al", "ci": "Tool"}`)).Authors()
	if want := map[string]string{"al@laptop.local": "forgejo@git.x:al", "ci": ToolAuthor}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestInvalidAuthorsAreRefused(t *testing.T) {
	t.Parallel()
	for authors, want := range map[string]string{
		`["a@b"]`:                             "must be",
		`{"a@b": null}`:                       "must be",
		`{"a@b": ""}`:                         "must not be empty",
		`{"a@b": "alice"}`:                    "one account",
		`{"a@b": "github:@org/team"}`:         "one account",
		`{"*@b": "tool"}`:                     "exact address",
		`{"Al <a@b>": "tool"}`:                "exact address",
		`{"a@b\u00a0": "tool"}`:               "exact address",
		`{"a@b": "tool", "A@b": "github:al"}`: "twice",
	} {
		_, err := ParseDeclaration(node(t, "chant.workspace.json", withAuthors(authors)))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "x-bot.authors") {
			t.Errorf("%s: got %v, want %q", authors, err, want)
		}
	}
}

func TestOnlyANewOrChangedAuthorIsAChangeOfRules(t *testing.T) {
	t.Parallel()
	rules := func(authors string) RuleSet {
		return RuleSet{EnvName: "prod", Declaration: declare(t, withAuthors(authors))}
	}
	for authors, want := range map[string]int{`{}`: 0, `{"A@b": "github:al"}`: 0, `{"a@b": "tool"}`: 1, `{"a@b": "github:al", "c@d": "tool"}`: 1} {
		if got := rules(`{"a@b": "github:al"}`).Changes(rules(authors)); len(got) != want {
			t.Errorf("%s: %+v", authors, got)
		}
	}
}
