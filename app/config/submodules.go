package config

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// Readable finds the repository at a git address among submoduleRepositories. Serving a repository
// does not make it readable, because the writers of another one may have no access to it.
func (c *Config) Readable(address *url.URL) (engine.Repo, bool) {
	for _, name := range c.SubmoduleRepositories {
		if repo, err := c.Named(name); err == nil && c.IsAt(repo, address) {
			return repo, true
		}
	}
	return engine.Repo{}, false
}

// IsAt reports whether a git address is that of a repository.
func (c *Config) IsAt(repo engine.Repo, address *url.URL) bool {
	for _, forge := range c.Forges() {
		web, err := url.Parse(forge.WebURL)
		if err != nil || !strings.EqualFold(web.Hostname(), address.Hostname()) {
			continue
		}
		path := address.Path
		if strings.HasPrefix(address.Scheme, "http") { // ssh has its own port and no path prefix
			if address.Port() != web.Port() {
				continue
			}
			path = strings.TrimPrefix(path, web.Path)
		}
		path = strings.TrimSuffix(strings.Trim(path, "/"), ".git")
		if repo.Instance == forge.Instance && strings.EqualFold(repo.FullName(), path) {
			return true
		}
	}
	return false
}

func (v *validator) checkSubmodules(c *Config) {
	for i, name := range c.SubmoduleRepositories {
		_, err := c.Named(name)
		if !repoPattern.MatchString(name) {
			err = fmt.Errorf("want owner/name or host/owner/name, not %q", name)
		}
		v.check(err == nil, fmt.Sprintf("submoduleRepositories[%d]", i), "%v", err)
	}
}
