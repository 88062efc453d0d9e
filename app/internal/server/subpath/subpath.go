// Package subpath serves chant under the path of its external URL. Handlers and templates are written as
// if chant were at the root, and this package translates in both directions.
package subpath

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// ownDirectories are the first segments of chant's own paths.
var ownDirectories = []string{
	".well-known", "api", "assets", "audit", "auth", "changes", "changes.csv", "deliveries", "gates", "graph", "healthz", "logs", "metrics", "operator",
	"plans", "pull", "pulls", "readyz", "reports", "repository", "root", "roots", "runs", "setup", "webhooks",
}

type prefixKey struct{}

// Of returns the escaped path of an external URL without a trailing slash, which is "" at the root.
func Of(externalURL string) string {
	u, err := url.Parse(externalURL)
	if err != nil {
		return ""
	}
	return strings.TrimRight(u.EscapedPath(), "/")
}

// Prefix returns the path under which a request is served, or "".
func Prefix(r *http.Request) string {
	prefix, _ := r.Context().Value(prefixKey{}).(string)
	return prefix
}

// Handler accepts requests with or without the path of externalURL, since a proxy may strip it. It adds
// that path to the local addresses in redirects and pages. Of nested handlers, only the outermost acts.
func Handler(externalURL string, next http.Handler) http.Handler {
	prefix := Of(externalURL)
	if prefix == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if Prefix(r) != "" {
			next.ServeHTTP(w, r)
			return
		}
		inner := r.WithContext(context.WithValue(r.Context(), prefixKey{}, prefix))
		inner.URL = strip(*r.URL, prefix)
		out := &response{ResponseWriter: w, prefix: prefix}
		next.ServeHTTP(out, inner)
		out.finish()
	})
}

// strip removes the prefix from a URL. It leaves a prefix that could be the start of one of chant's own paths, which
// the proxy must strip instead.
func strip(u url.URL, prefix string) *url.URL {
	first, _, _ := strings.Cut(prefix[1:], "/")
	rest, found := strings.CutPrefix(u.EscapedPath(), prefix)
	if !found || rest != "" && rest[0] != '/' || slices.Contains(ownDirectories, first) {
		return &u
	}
	rest = "/" + strings.TrimPrefix(rest, "/")
	if path, err := url.PathUnescape(rest); err == nil {
		u.Path = path
		u.RawPath = ""
		if u.EscapedPath() != rest {
			u.RawPath = rest
		}
	}
	return &u
}
