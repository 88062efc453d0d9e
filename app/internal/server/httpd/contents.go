package httpd

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/sql/store"
)

// resourcesPerPage is how many resources a root's page lists at once.
const resourcesPerPage = 100

// listResources returns the resources that a root manages. It first redacts the addresses in plans, so that they match
// those of recorded changes.
func listResources(f changelog.ResourceFacts) (all []changelog.ManagedResource, complete bool) {
	for _, plan := range f.Plans {
		for i, address := range plan.Addresses {
			plan.Addresses[i] = redact.Text(address)
		}
	}
	return changelog.ManagedResources(f)
}

// addResources adds the page of resources that the request asks for. links must already have their pull requests
// loaded.
func addResources(r *http.Request, page *pages.Root, all []changelog.ManagedResource, repo store.Repo, links pullLinks) {
	words := filterOf(r)
	forge := wording(repo.Instance)
	c := &page.Contents
	c.Total = len(all)
	all = slices.DeleteFunc(all, func(res changelog.ManagedResource) bool {
		if res.Last == nil {
			return !words.matches(nil, res.Address)
		}
		merged := cmp.Or(res.Merged, res.Last)
		pulls := links.to(repo, slices.Concat(res.Last.Pulls, merged.Pulls)...)
		return !words.matches(pulls, append(forge.names(slices.Concat(res.Last.Approvers, merged.Approvers)), res.Address)...)
	})
	c.Matching = len(all)
	number, _ := strconv.Atoi(r.URL.Query().Get("page"))
	pageCount := (len(all) + resourcesPerPage - 1) / resourcesPerPage
	number = max(1, min(number, pageCount)) // clamp an invalid number; the page shows its range
	c.First = (number-1)*resourcesPerPage + 1
	c.Last = min(number*resourcesPerPage, len(all))
	pageURL := func(n int) string {
		return page.Row.URL + "&" + url.Values{"q": {query(r)}, "page": {strconv.Itoa(n)}}.Encode()
	}
	if number > 1 {
		c.PreviousURL = pageURL(number - 1)
	}
	if number < pageCount {
		c.NextURL = pageURL(number + 1)
	}
	for _, res := range all[c.First-1 : c.Last] {
		row := lastChange(res.Last, repo, links)
		row.Address = res.Address
		row.URL = page.Row.URL + "&q=" + url.QueryEscape(note.Plain(res.Address))
		row.Unsure = res.Unsure
		if res.Merged != nil && res.Merged != res.Last {
			row.Earlier = new(lastChange(res.Merged, repo, links))
		}
		c.Resources = append(c.Resources, row)
	}
}

// lastChange returns a resource's row with only its last change filled in. c may be nil.
func lastChange(c *changelog.ResourceChange, repo store.Repo, links pullLinks) pages.RootResource {
	if c == nil {
		return pages.RootResource{}
	}
	return pages.RootResource{
		At: timeOf(c.Timestamp), Action: actionWord(c.Action), Remark: remarkOn(c.ResourceChange),
		Source: sourceOf(c.Cause, c.Commit, links.to(repo, c.Pulls...)), Approvers: wording(repo.Instance).approvers(c.Approvers),
	}
}

// usesOf returns a root's outputs and readers. group has the rows of env's roots, in their order.
func usesOf(root inventory.Root, env inventory.Env, group pages.RootGroup) pages.RootContents {
	c := pages.RootContents{Outputs: root.Outputs, OutputsKnown: root.OutputsKnown}
	for i, other := range env.Roots {
		if slices.Contains(other.Reads, root.Name) {
			c.Readers = append(c.Readers, pages.NamedLink{Text: other.Name, URL: group.Roots[i].URL})
		}
	}
	return c
}
