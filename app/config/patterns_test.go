package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
)

func withRepositories(names ...string) *Config {
	c := Default()
	c.ExternalURL = "https://chant.test"
	c.GitLab.Token = Secret{text: "t", value: "t"}
	c.GitLab.WebhookSecrets = []Secret{c.GitLab.Token}
	c.Repositories = names
	return &c
}

func TestPatternsServeWithoutNaming(t *testing.T) {
	t.Parallel()
	c := withRepositories("acme/*", "acme/infra", "gitlab.com/labs/tf-*", "corp/it/**")
	c.SubmoduleRepositories = []string{"labs/net"}
	c.Credentials = []Credentials{{Repository: "acme/DNS", Env: "prod"}, {Repository: "acme/dns", Env: "dev"}}
	if errs := c.mistakes(); len(errs) > 0 {
		t.Fatal(errs)
	}
	type rights struct{ served, named, listed, readable bool }
	for name, want := range map[string]rights{
		"acme/infra":    {served: true, named: true, listed: true},
		"acme/dns":      {served: true, named: true},
		"ACME/web":      {served: true},
		"labs/TF-net":   {served: true},
		"corp/it/x":     {served: true},
		"corp/it/a/b/x": {served: true},
		"acme/*":        {},
		"acme/team/web": {},
		"acme2/web":     {},
		"labs/net":      {readable: true},
		"corp/x":        {},
		"corp/items/x":  {},
	} {
		repo, err := c.Named(name)
		_, readable := c.Readable(&url.URL{Scheme: "https", Host: "gitlab.com", Path: "/" + name + ".git"})
		if got := (rights{c.Allows(repo), c.Names(repo), c.Lists(repo), readable}); err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, want)
		}
		repo.Instance.Host = "other.test"
		if c.Allows(repo) {
			t.Errorf("%s is served on another host", name)
		}
	}
	if got := c.NamedRepositories(); !slices.Equal(got, []string{"acme/infra", "acme/DNS"}) {
		t.Errorf("named: %v", got)
	}
}

func TestPatternsAreRefusedWhereTheyWouldGrantTooMuch(t *testing.T) {
	t.Parallel()
	refuses := func(c *Config, want string) {
		t.Helper()
		if got := fmt.Sprint(c.mistakes()); !strings.Contains(got, want) {
			t.Errorf("%v: %s, want %q", c.Repositories, got, want)
		}
	}
	for _, pattern := range []string{"*", "*/*", "ac*/infra", "gitlab.com/*", "acme/*/infra", "acme/[a-z]*", "acme/a?"} {
		refuses(withRepositories(pattern), "repositories[0]: want owner/name")
	}
	refuses(withRepositories("acme/*", "Acme/*"), "listed twice")
	c := withRepositories("acme/*")
	c.Credentials = []Credentials{{Repository: "acme/*", Env: "prod"}, {Repository: "other/infra", Env: "prod"}}
	c.SubmoduleRepositories = c.Repositories
	c.ModuleRepositories = c.Repositories
	for _, want := range []string{"a pattern gets no credentials", `"other/infra" is not among`, "submoduleRepositories[0]: want", " moduleRepositories[0]: want"} {
		refuses(c, want)
	}
}
