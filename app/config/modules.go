package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// ModuleRepository is an entry of moduleRepositories.
type ModuleRepository struct {
	Repo engine.Repo
	// WebURL is that of its forge.
	WebURL string
}

// Modules returns moduleRepositories.
func (c *Config) Modules() (all []ModuleRepository) {
	for _, name := range c.ModuleRepositories {
		if m, err := c.module(name); err == nil {
			all = append(all, m)
		}
	}
	return all
}

func (c *Config) module(name string) (ModuleRepository, error) {
	if !repoPattern.MatchString(name) {
		return ModuleRepository{}, fmt.Errorf("want owner/name or host/owner/name, not %q", name)
	}
	if strings.HasSuffix(name, ".git") {
		return ModuleRepository{}, fmt.Errorf("write %q without .git", name)
	}
	repo, err := c.Named(name)
	if err != nil {
		return ModuleRepository{}, err
	}
	forges := c.Forges()
	at := slices.IndexFunc(forges, func(f Connection) bool { return f.Instance == repo.Instance && f.AppID != 0 })
	if at < 0 {
		return ModuleRepository{}, fmt.Errorf("only a GitHub App can make a read-only token for %s; remove it, and put a read-only token in the credentials (see docs/guides/credentials.md)", name)
	}
	return ModuleRepository{repo, forges[at].WebURL}, nil
}

func (v *validator) checkModules(c *Config) {
	for i, name := range c.ModuleRepositories {
		_, err := c.module(name)
		v.check(err == nil, fmt.Sprintf("moduleRepositories[%d]", i), "%v", err)
	}
}
