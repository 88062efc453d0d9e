package forgetest

import (
	"cmp"
	"net/http"
	"time"
)

// EndAPIVersion announces when GitHub stops serving one version of its API.
func (f *Forge) EndAPIVersion(version string, at time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sunsets = map[string]time.Time{version: at}
}

// checkVersion announces the end of the request's API version, and refuses the request after it.
func (c *call) checkVersion() *APIError {
	end, ends := c.f.sunsets[c.r.Header.Get("X-Github-Api-Version")]
	switch {
	case !ends:
	case c.f.now().Before(end):
		c.w.Header().Set("Sunset", end.UTC().Format(http.TimeFormat))
	default:
		return &APIError{Status: http.StatusGone, Message: "Gone"}
	}
	return nil
}

// ForceAPIVersion makes GitHub answer for this repository in one API version, whatever the
// client asks for. An empty version ends that.
func (r *Repo) ForceAPIVersion(version string) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	r.apiVersion = version
}

// versioned removes the fields that the request's version of GitHub's API lacks.
func (c *call) versioned(body any) {
	if c.repo == nil || cmp.Or(c.repo.apiVersion, c.r.Header.Get("X-Github-Api-Version")) < "2026-03-10" {
		return
	}
	items, _ := body.([]object)
	if one, ok := body.(object); ok {
		items = append(items, one)
	}
	for _, item := range items {
		delete(item, "merge_commit_sha")
	}
}
