package github

import (
	"net/url"
	"strings"
)

// APIURL returns the address of the REST API that belongs to a server's web address, with a trailing slash.
func APIURL(webURL string) string {
	var host string
	if web, err := url.Parse(webURL); err == nil {
		host = strings.ToLower(web.Hostname())
	}
	if host == "github.com" || strings.HasSuffix(host, ".ghe.com") {
		return "https://api." + host + "/"
	}
	return strings.TrimRight(webURL, "/") + "/api/v3/"
}
