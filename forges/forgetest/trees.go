package forgetest

import (
	"net/http"
	"strings"
)

// topEntries lists the top directory of a revision. "" and "HEAD" mean the default branch.
func (c *call) topEntries(rev string) (entries []object, found bool) {
	if rev == "" || rev == "HEAD" {
		rev = "refs/heads/" + c.repo.defaultBranch
	}
	out, err := c.repo.f.git(c.r.Context(), c.repo.dir, nil, "ls-tree", "-z", "--end-of-options", rev)
	entries = []object{}
	for line := range strings.SplitSeq(out, "\x00") {
		if about, name, ok := strings.Cut(line, "\t"); ok {
			fields := strings.Fields(about)
			entries = append(entries, object{"mode": fields[0], "type": fields[1], "sha": fields[2], "path": name})
		}
	}
	return entries, err == nil
}

func githubTree(c *call) (int, any, *APIError) {
	entries, found := c.topEntries(c.params["ref"])
	switch {
	case len(c.repo.refs) == 0:
		return 0, nil, conflict("Git Repository is empty.")
	case !found:
		return 0, nil, notFound()
	}
	return http.StatusOK, object{"sha": c.params["ref"], "tree": entries, "truncated": false}, nil
}

func gitlabTree(c *call) (int, any, *APIError) {
	entries, found := c.topEntries(c.r.URL.Query().Get("ref"))
	if !found {
		return 0, nil, notFoundAs("Tree")
	}
	return http.StatusOK, eachOf(c, entries, func(e object) object {
		return object{"id": e["sha"], "name": e["path"], "path": e["path"], "mode": e["mode"], "type": e["type"]}
	}), nil
}

func forgejoTree(c *call) (int, any, *APIError) {
	const perPage = 1000
	entries, found := c.topEntries(c.params["ref"])
	if !found {
		return 0, nil, &APIError{Status: http.StatusBadRequest, Message: "sha not found [" + c.params["ref"] + "]"}
	}
	total := len(entries)
	page := bounded(c.r.URL.Query().Get("page"), 1, total+1)
	shown := entries[min(total, (page-1)*perPage):min(total, page*perPage)]
	return http.StatusOK, object{"tree": shown, "truncated": total > perPage, "page": page, "total_count": total}, nil
}
