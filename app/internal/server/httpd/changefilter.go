package httpd

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/chant-bot/chant/engine/lists"
)

// changeFilter is what a request asks of the list of changes. An empty field selects all.
type changeFilter struct {
	repo, env string
	// from and to are the first and the last day.
	from, to string
	words    filter
	page     int
	// asked has the parameters that are set, without the page.
	asked url.Values
}

// changeFilterOf reads the filter from a request. For an invalid one, it returns the reason and as much of the filter as
// the form can show again.
func changeFilterOf(r *http.Request) (f changeFilter, refusal string) {
	q, err := url.ParseQuery(r.URL.RawQuery)
	get := func(name string) string { return strings.TrimSpace(q.Get(name)) }
	f = changeFilter{repo: get("repo"), env: get("env"), from: get("from"), to: get("to"), words: filterOf(r), page: 1, asked: url.Values{}}
	if err != nil {
		return f, "The address has a filter that is not properly encoded. Enter it in the form instead."
	}
	for _, name := range slices.Sorted(maps.Keys(q)) {
		switch value := get(name); {
		case !slices.Contains([]string{"repo", "env", "from", "to", "q", "page"}, name):
			return f, fmt.Sprintf("There is no filter %q. The filters are repo, env, from, to and q.", name)
		case len(q[name]) > 1:
			return f, fmt.Sprintf("The filter %q is given more than once. Give one value.", name)
		case value == "":
		case name == "page":
			f.page, err = strconv.Atoi(value)
			if err != nil || f.page < 1 {
				return f, fmt.Sprintf("The page %q is not a number from 1 on.", value)
			}
		case (name == "from" || name == "to") && !isDay(value):
			return f, fmt.Sprintf("The %q date, %q, is not a date. Write it as in 2026-01-31.", name, value)
		default:
			f.asked.Set(name, value)
		}
	}
	if f.to != "" && f.from > f.to {
		return f, fmt.Sprintf("The \"from\" date, %s, is after the \"to\" date, %s.", f.from, f.to)
	}
	return f, ""
}

func isDay(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// needed is how many of the newest changes must be read to fill the page. A search for words has to read all.
func (f changeFilter) needed() int {
	if len(f.words) > 0 || f.page > math.MaxInt/pageSize {
		return math.MaxInt
	}
	return f.page * pageSize
}

// besides returns the search words that do not occur in labels as whole words. For example, "app" does not occur in
// "applied".
func (f filter) besides(labels ...string) filter {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",.;:()`\"", r) }
	return lists.Without(f, strings.FieldsFunc(strings.ToLower(strings.Join(labels, " ")), isSeparator))
}

// url returns a path with the filter. It leaves out the first page's number.
func (f changeFilter) url(path string, page int) string {
	q := maps.Clone(f.asked)
	if page > 1 {
		q.Set("page", strconv.Itoa(page))
	}
	return strings.TrimSuffix(path+"?"+q.Encode(), "?")
}
