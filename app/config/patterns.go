package config

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/selectors"
)

// ownerPattern has a wildcard only in its last element, so that it never matches another owner's repositories.
var ownerPattern = regexp.MustCompile(`^(?:[A-Za-z0-9.-]+(?::\d+)?/)?(?:[A-Za-z0-9_.-]+/)+[A-Za-z0-9_.*-]+$`)

// IsPattern reports whether an entry of repositories is a pattern, such as acme/*.
func IsPattern(name string) bool { return selectors.IsPattern(name) }

// NamedRepositories lists the repositories that the operator names, under repositories, credentials, pools or rules.
func (c *Config) NamedRepositories() []string {
	return append(slices.DeleteFunc(slices.Clone(c.Repositories), IsPattern), c.pinned...)
}

// Names reports whether a repository's name is among NamedRepositories.
func (c *Config) Names(r engine.Repo) bool {
	return c.allowed[foldRepo(r.Instance.Host+"/"+r.FullName())]
}

// Lists reports whether repositories has the name itself. Only then may its code read other private repositories.
func (c *Config) Lists(r engine.Repo) bool {
	name := r.Instance.Host + "/" + r.FullName()
	return c.Names(r) && !slices.ContainsFunc(c.pinned, func(other string) bool { return strings.EqualFold(c.qualified(other), name) })
}

// OnlyMatches reports whether a name is served through a pattern alone.
func (c *Config) OnlyMatches(r engine.Repo) bool {
	return !c.Names(r) && slices.ContainsFunc(c.Patterns(), func(pattern engine.Repo) bool { return selectors.Matches(pattern, r) })
}

// Patterns returns the patterns among repositories. The Name of each is a glob.
func (c *Config) Patterns() (patterns []engine.Repo) {
	for _, name := range c.Repositories {
		if !IsPattern(name) {
			continue
		}
		if pattern, err := c.Named(name); err == nil {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// matchesName is OnlyMatches for a name of the configuration.
func (c *Config) matchesName(name string) bool {
	repo, err := c.Named(name)
	return err == nil && repoPattern.MatchString(name) && c.OnlyMatches(repo)
}

// nameMatches treats a repository that only matches a pattern as named, if credentials, a pool or a rule name it. A
// named repository keeps these settings through a rename, and another one cannot get them by taking its name.
func (c *Config) nameMatches() {
	c.pinned = nil
	var names []string
	for _, entry := range c.Credentials {
		names = append(names, entry.Repository)
	}
	for _, entry := range c.Pools {
		names = append(names, entry.Repositories...)
	}
	for _, entry := range c.Rules {
		names = append(names, entry.Repositories...)
	}
	for _, name := range names {
		if c.matchesName(name) {
			c.allowed[foldRepo(c.qualified(name))] = true
			c.pinned = append(c.pinned, name)
		}
	}
}
