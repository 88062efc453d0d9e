package config

import (
	"net"
	"net/url"
	"slices"
	"strings"
)

// OnLoopback tells whether the server is meant for this machine only. The address that it listens on
// does not show that, because a proxy can pass other machines' requests to it.
func (c *Config) OnLoopback() bool {
	host, _, err := net.SplitHostPort(c.Listen)
	if err != nil || !isLoopback(host) {
		return false
	}
	external, err := url.Parse(c.ExternalURL)
	return err == nil && isLoopback(strings.ToLower(external.Hostname()))
}

// NeedsGeneratedToken tells whether others can reach the pages, and no setting says who may see them.
func (c *Config) NeedsGeneratedToken() bool {
	hasToken := len(c.Pages.Token.Value()) > 0
	hasSignIn := slices.ContainsFunc(c.Forges(), func(f Connection) bool { return f.SignIn() })
	return !hasToken && !hasSignIn && !c.OnLoopback()
}
