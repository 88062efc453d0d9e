package git

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// Source is a repository that a submodule or LFS content is fetched from.
type Source struct {
	URL  string
	Auth Auth
}

// scpAddress matches the short form of an ssh address, git@host:owner/name.git.
var scpAddress = regexp.MustCompile(`^((?:[^@/:]+@)?[^@/:]+):(.*)$`)

// parseAddress reads a network address of a repository. It returns nil for anything else.
func parseAddress(address string) *url.URL {
	if m := scpAddress.FindStringSubmatch(address); m != nil && !strings.Contains(address, "://") && !strings.Contains(address, "::") {
		address = "ssh://" + m[1] + "/" + strings.TrimPrefix(m[2], "/")
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return nil
	}
	switch u.Scheme {
	case "http", "https", "ssh", "git":
		return u
	}
	return nil
}

// overHTTP returns the address at which forges serve the same repository without an ssh key.
func overHTTP(u *url.URL) string {
	if strings.HasPrefix(u.Scheme, "http") {
		return u.String()
	}
	return (&url.URL{Scheme: "https", Host: u.Hostname(), Path: u.Path}).String()
}

// resolveAddress resolves a submodule's relative address against its parent's. The host stays.
func resolveAddress(parent, address string) string {
	if !strings.HasPrefix(address, "./") && !strings.HasPrefix(address, "../") {
		return address
	}
	if u, err := url.Parse(parent); err == nil && strings.Contains(parent, "://") {
		u.Path = path.Join("/", u.Path, address)
		return u.String()
	}
	if m := scpAddress.FindStringSubmatch(parent); m != nil {
		return m[1] + ":" + path.Join(m[2], address)
	}
	return path.Join(parent, address)
}

var userInfo = regexp.MustCompile(`(https?://)[^/\s]*@`)

func withoutUserInfo(text string) string { return userInfo.ReplaceAllString(text, "$1") }

// sourceOf decides how an owned clone reaches an address that a commit names. Credentials go
// only to the URL that Auth.Allowed returns, never to the address as written.
func (g *runner) sourceOf(ctx context.Context, address string) (Source, error) {
	u := parseAddress(address)
	if u == nil {
		return Source{}, errors.New("the server does not fetch from this kind of address; use an https, ssh or relative URL")
	}
	if g.auth.Allowed != nil {
		if source, ok, err := g.auth.Allowed(ctx, u); ok || err != nil {
			return source, err
		}
	}
	return Source{URL: overHTTP(u)}, nil
}

// withListingAdvice explains why a fetch without credentials may have failed.
func withListingAdvice(err error) error {
	return fmt.Errorf("%w; if that repository is private, the operator must add it to the server's submoduleRepositories, even if the server serves it, and name this one in repositories", err)
}

// Address returns the remote's URL as configured, without credentials. It is "" if there is no remote.
func (c *Clone) Address(ctx context.Context) (string, error) {
	if c.cmd.remote == "" {
		return "", nil
	}
	out, err := c.cmd.git(ctx, "config", "--get", "remote."+c.cmd.remote+".url")
	address := strings.TrimSpace(string(out))
	if scheme, rest, ok := strings.Cut(address, "://"); ok {
		at := strings.LastIndex(rest, "@")
		onlySSHUser := scheme == "ssh" && at >= 0 && !strings.Contains(rest[:at], ":")
		if at >= 0 && !onlySSHUser {
			address = scheme + "://" + rest[at+1:]
		}
	}
	address, _, _ = strings.Cut(address, "?")
	return address, err
}
