// Package api defines the read-only JSON API: its types, parameters, paging and OpenAPI document.
// Package httpd has the handlers, which share the sources and access rules of the pages.
package api

import (
	_ "embed"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/signin"
)

// Prefix starts the path of every route.
const Prefix = "/api/v1"

// Options are what the API needs beyond the pages.
type Options struct {
	ExternalURL string
	Tokens      *signin.Tokens
}

// URL returns the public address of one of chant's paths, or "" for no path.
func (o *Options) URL(path string) string {
	if path == "" {
		return ""
	}
	return o.ExternalURL + path
}

//go:embed openapi.yaml
var document string

// Document returns the OpenAPI document, with this server's address.
func (o *Options) Document() string {
	return strings.Replace(document, "- url: "+Prefix, "- url: "+strconv.Quote(o.URL(Prefix)), 1)
}
