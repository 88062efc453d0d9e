package httpd

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
)

func query(r *http.Request) string { return strings.TrimSpace(r.URL.Query().Get("q")) }

// filter has the words that a row must all contain.
type filter []string

func filterOf(r *http.Request) filter { return strings.Fields(strings.ToLower(query(r))) }

// matches reports whether the fields or pull requests of a row contain every word, ignoring case. It skips what a page
// redacts, or a filter could be used to guess a secret.
func (f filter) matches(pulls []*pages.PullLink, fields ...string) bool {
	if len(f) == 0 {
		return true
	}
	for _, p := range pulls {
		fields = append(fields, "#"+strconv.Itoa(p.Number), p.Title, p.Author)
	}
	return !slices.ContainsFunc(f, func(word string) bool {
		return !slices.ContainsFunc(fields, func(field string) bool { return hasWord(field, word) && hasWord(note.Plain(field), word) })
	})
}

// everyRowsWords are those that chant itself writes in nearly every row.
var everyRowsWords = regexp.MustCompile(`\b(?:appl(?:y|ies|ied|ying)|approv(?:e|es|ed|al|als))\b`)

// hasWord reports whether text contains a search word. It does not find #1 in #12, or a root named app in "applied".
func hasWord(text, word string) bool {
	text = everyRowsWords.ReplaceAllStringFunc(strings.ToLower(text), func(label string) string {
		if label != word && strings.Contains(label, word) {
			return " "
		}
		return label
	})
	return slices.ContainsFunc(strings.Split(text, word)[1:], func(rest string) bool {
		return word[0] != '#' || rest == "" || rest[0] < '0' || rest[0] > '9'
	})
}

// olderURL is the next page of a list with the same filter, or "" if older is 0.
func olderURL(r *http.Request, older int64) string {
	if older == 0 {
		return ""
	}
	next := url.Values{"before": {strconv.FormatInt(older, 10)}}
	if q := query(r); q != "" {
		next.Set("q", q)
	}
	if asksForAllRuns(r) {
		next.Set(allRuns, "1")
	}
	return r.URL.Path + "?" + next.Encode()
}
