package api

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

const (
	defaultLimit = 50
	maxLimit     = 200
)

// RunStatuses are the values of a run's status.
var RunStatuses = []string{"running", "waiting", "superseded", "applied", "nothing", "failed", "plan-failed", "refused", "cancelled"}

// Query has the parameters of a request. An empty filter matches everything.
type Query struct {
	Forge, Repository, Env, Status string
	Limit                          int

	path  string
	after key
}

// ParseQuery accepts each of the named parameters once, and no other. Its errors never repeat a value, which might be a token.
func ParseQuery(u *url.URL, accepted []string) (Query, error) {
	q := Query{Limit: defaultLimit, path: u.Path}
	for pair := range strings.SplitSeq(u.RawQuery, "&") {
		if _, err := url.ParseQuery(pair); err != nil {
			name, _, _ := strings.Cut(pair, "=")
			return q, BadParameter(note.Plain(name), "not URL-encoded")
		}
	}
	values := u.Query()
	if len(values) == 0 && strings.Trim(u.RawQuery, "&") != "" { // net/url drops a query with too many parameters
		return q, BadParameter("query", "too many parameters")
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		var problem string
		switch {
		case !slices.Contains(accepted, name):
			problem = "unknown parameter; this route takes [" + strings.Join(accepted, " ") + "]"
		case len(values[name]) > 1:
			problem = "given more than once"
		case values.Get(name) == "":
			problem = "empty"
		default:
			problem = q.set(name, values.Get(name))
		}
		if problem != "" {
			return q, BadParameter(note.Plain(name), problem)
		}
	}
	return q, nil
}

func (q *Query) set(name, value string) (problem string) {
	switch name {
	case "forge":
		q.Forge = value
	case "env":
		q.Env = value
	case "repository":
		if !strings.Contains(value, "/") {
			return "want OWNER/NAME or the id of a repository"
		}
		q.Repository = value
	case "status":
		if !slices.Contains(RunStatuses, value) {
			return "want one of " + strings.Join(RunStatuses, ", ")
		}
		q.Status = value
	case "limit":
		n, err := strconv.Atoi(value)
		if err != nil || n < 1 || n > maxLimit {
			return fmt.Sprint("want a number from 1 to ", maxLimit)
		}
		q.Limit = n
	case "cursor":
		q.after = parseCursor(q.path, value)
		if q.after == nil {
			return "want the nextCursor of an earlier response of this route"
		}
	}
	return ""
}

// HasRepository reports whether the filters match a repository.
func (q *Query) HasRepository(repo engine.Repo) bool {
	return (q.Forge == "" || strings.EqualFold(q.Forge, repo.Instance.Host)) &&
		(q.Repository == "" || q.Repository == repo.Key() || strings.EqualFold(q.Repository, repo.FullName()))
}

// HasEnv reports whether the filters match an environment.
func (q *Query) HasEnv(env string) bool { return q.Env == "" || q.Env == env }
