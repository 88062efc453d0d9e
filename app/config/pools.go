package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/engine/selectors"
)

// Pool sends the jobs of some environments to one pool of workers.
type Pool struct {
	Name         string   `yaml:"name" help:"Name of the pool. Several entries may have the same one."`
	Repositories []string `yaml:"repositories" selects:"repositories" help:"Names of served repositories, or patterns such as acme/*. Required."`
	Envs         []string `yaml:"envs" selects:"envs,first" help:"Names of environments, in which * stands for any text. Empty: all."`
}

var (
	poolPattern    = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	envGlobPattern = regexp.MustCompile(`^[A-Za-z0-9*][A-Za-z0-9._*-]{0,62}$`)
)

const maxPoolName = 32

// PoolOf returns the pool of an environment. r has the name by which the repository is listed.
func (c *Config) PoolOf(r engine.Repo, env string) string {
	for _, entry := range c.PoolsOf(r) {
		if entry.hasEnv(env) {
			return entry.Name
		}
	}
	return pools.Default
}

// CheckPool returns an error if a pool's entry differs from an environment's name only by letter case. That environment
// runs in no pool: another pool may lack the entry's protection, and a lookalike name must not get into this one.
func (c *Config) CheckPool(r engine.Repo, env string) error {
	entries := c.PoolsOf(r)
	if slices.ContainsFunc(entries, func(entry Pool) bool { return entry.Name == c.PoolOf(r, env) && slices.Contains(entry.Envs, env) }) {
		return nil
	}
	for _, entry := range entries {
		if entry.hasEnv(env) {
			return nil
		}
		for _, glob := range entry.Envs {
			if pools.Matches(strings.ToLower(glob), strings.ToLower(env)) && entry.Name != c.PoolOf(r, env) {
				return fmt.Errorf("pools: %q in the envs of pool %s differs in case from the environment %s, which therefore runs in no pool; write the name as it is declared", glob, entry.Name, env)
			}
		}
	}
	return nil
}

// PoolsOf returns the entries that have a repository.
func (c *Config) PoolsOf(r engine.Repo) []Pool {
	return slices.DeleteFunc(slices.Clone(c.Pools), func(entry Pool) bool {
		return !slices.ContainsFunc(entry.Repositories, func(name string) bool { return c.selects(name, r) })
	})
}

func (p Pool) hasEnv(env string) bool {
	return len(p.Envs) == 0 || slices.ContainsFunc(p.Envs, func(glob string) bool { return pools.Matches(glob, env) })
}

// selects reports whether a name or pattern stands for a repository.
func (c *Config) selects(name string, r engine.Repo) bool {
	pattern, err := c.Named(name)
	return err == nil && selectors.Matches(pattern, r)
}

// PoolNames lists the pools, beginning with the default one.
func (c *Config) PoolNames() []string {
	names := []string{pools.Default}
	for _, entry := range c.Pools {
		if !slices.Contains(names, entry.Name) {
			names = append(names, entry.Name)
		}
	}
	return names
}

// Runs reports whether this process plans and applies an environment. r has the name by which the repository is listed.
func (c *Config) Runs(r engine.Repo, env string) bool {
	return c.PoolOf(r, env) == cmp.Or(c.Pool, pools.Default)
}

// Uses reports whether this process needs an entry's credentials.
func (c *Config) Uses(e Credentials) bool {
	repo, err := c.Named(e.Repository)
	return err != nil || c.Runs(repo, e.Env)
}

func (v *validator) checkPools(c *Config) {
	const needsPostgres = "needs a PostgreSQL database, because only one process can use SQLite; set database, or remove this setting"
	v.check(len(c.Pools) == 0 || c.onPostgres(), "pools", needsPostgres)
	v.check(c.Pool == "" || c.onPostgres(), "pool", needsPostgres)
	known := append(c.PoolNames(), pools.None)
	v.check(c.Pool == "" || slices.Contains(known, c.Pool), "pool", "no entry of pools is named %q; want one of %v", c.Pool, known)
	for i, entry := range c.Pools {
		key := fmt.Sprintf("pools[%d]", i)
		v.check(poolPattern.MatchString(entry.Name) && len(entry.Name) <= maxPoolName && entry.Name != pools.None, key+".name",
			"want a name other than none: at most %d lower-case letters, digits and single dashes", maxPoolName)
		v.check(len(entry.Repositories) > 0, key+".repositories", "list the repositories that may use this pool, as owner/name or owner/*")
		for _, name := range entry.Repositories {
			v.check(ownerPattern.MatchString(name) && c.servesAny(name), key+".repositories", "%q is not among repositories; correct it, or add it there", name)
		}
		for _, glob := range entry.Envs {
			v.check(envGlobPattern.MatchString(glob), key+".envs", "%q is not an environment's name; write each as an item of the list, with * as the only wildcard", glob)
		}
		if earlier := slices.IndexFunc(c.Pools[:i], func(first Pool) bool { return c.hides(first, entry) }); earlier >= 0 {
			v.check(false, key, "pools[%d] comes first and has all of its environments; move this entry above that one, or remove it", earlier)
		}
	}
}

// servesAny reports whether a name or pattern can stand for a served repository.
func (c *Config) servesAny(name string) bool {
	repo, err := c.Named(name)
	if err != nil || !IsPattern(name) {
		return err == nil && c.Allows(repo)
	}
	return slices.ContainsFunc(c.Repositories, func(listed string) bool {
		other, err := c.Named(listed)
		anyName := engine.Repo{Instance: repo.Instance, Owner: repo.Owner, Name: "x"}
		if IsPattern(listed) { // two patterns may overlap if they have one owner
			return err == nil && (foldRepo(other.Owner) == foldRepo(repo.Owner) && other.Instance == repo.Instance || selectors.Matches(other, anyName) || repo.Name == "**")
		}
		return err == nil && selectors.Matches(repo, other)
	})
}

// hides reports whether the entry first matches everything that a later entry does, so that the later one has no
// effect.
func (c *Config) hides(first, later Pool) bool {
	for _, name := range later.Repositories {
		repo, _ := c.Named(name) // an invalid name matches nothing
		if !slices.ContainsFunc(first.Repositories, func(other string) bool { return other == name || c.selects(other, repo) }) {
			return false
		}
	}
	envs := later.Envs
	if len(envs) == 0 {
		envs = []string{"*"}
	}
	return len(later.Repositories) > 0 && !slices.ContainsFunc(envs, func(env string) bool { return !first.hasEnv(env) })
}
