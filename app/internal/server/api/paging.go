package api

import (
	"encoding/base64"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Page is part of a list.
type Page[T Item] struct {
	Items      []T    `json:"items"`
	NextCursor string `json:"nextCursor,omitempty"`
}

// Item is an element of a list.
type Item interface{ key() key }

// A key is an item's position in its list. A cursor is the key of a page's last item, so it reveals nothing new to the
// caller, and still works after that item is gone.
type key []string

func (r RepositoryRef) key() key { return key{r.Name, r.ID} }
func (p Place) key() key         { return append(p.Repository.key(), p.Env, p.Project) }
func (r Root) key() key          { return append(r.Place.key(), r.Name) }
func (e EnvRules) key() key      { return append(e.Repository.key(), e.Env) }
func (g Gate) key() key          { return append(g.Place.key(), string(g.Kind), g.Op, g.Name) }

// key puts the newest run first.
func (r Run) key() key { return key{fmt.Sprintf("%019d", math.MaxInt64-r.ID)} }

// keyLengths has the number of parts in a cursor, for each route that returns a list.
var keyLengths = map[string]int{
	Prefix + "/repositories": len(Repository{}.key()),
	Prefix + "/roots":        len(Root{}.key()),
	Prefix + "/runs":         len(Run{}.key()),
	Prefix + "/gates":        len(Gate{}.key()),
	Prefix + "/drift":        len(Drift{}.key()),
	Prefix + "/rules":        len(EnvRules{}.key()),
}

func cursorOf(k key) string {
	return base64.RawURLEncoding.EncodeToString([]byte(strings.Join(k, "\x00")))
}

// parseCursor decodes a cursor into a key. It returns nil unless the route at path could have made the cursor.
func parseCursor(path, cursor string) key {
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	k := key(strings.Split(string(text), "\x00"))
	if err != nil || len(k) != keyLengths[path] || len(k) == 1 && k.runID() == 0 {
		return nil
	}
	return k
}

// runID returns the ID in the key of a run, or 0 for any other key.
func (k key) runID() int64 {
	if len(k) != 1 {
		return 0
	}
	n, err := strconv.ParseInt(k[0], 10, 64)
	if err != nil || n < 0 || !slices.Equal(k, Run{ID: math.MaxInt64 - n}.key()) {
		return 0
	}
	return math.MaxInt64 - n
}

// BeforeRun returns the ID of the last run of the previous page, or 0.
func (q *Query) BeforeRun() int64 { return q.after.runID() }

// Passed reports whether earlier pages had all the items of a repository.
func (q *Query) Passed(repo RepositoryRef) bool {
	k := repo.key()
	return slices.Compare(k, q.after[:min(len(k), len(q.after))]) < 0
}

// Compare orders repositories as lists do.
func (r RepositoryRef) Compare(other RepositoryRef) int { return slices.Compare(r.key(), other.key()) }

// PageOf sorts items, and returns those that the query asks for. To get a NextCursor, pass at least one more.
func PageOf[T Item](q *Query, items []T) Page[T] {
	page := Page[T]{Items: []T{}}
	for _, item := range items {
		if slices.Compare(item.key(), q.after) > 0 {
			page.Items = append(page.Items, item)
		}
	}
	slices.SortStableFunc(page.Items, func(a, b T) int { return slices.Compare(a.key(), b.key()) })
	if len(page.Items) > q.Limit {
		page.Items = page.Items[:q.Limit]
		page.NextCursor = cursorOf(page.Items[q.Limit-1].key())
	}
	return page
}
