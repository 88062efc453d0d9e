package config

import (
	"net/url"
	"testing"
)

func TestOnlyListedRepositoriesAreReadable(t *testing.T) {
	t.Parallel()
	c := Config{
		Forgejo:      Forge{WebURL: "https://forge.example:3000/git", Token: Secret{text: "t", value: "t"}},
		Repositories: []string{"acme/infra"}, SubmoduleRepositories: []string{"acme/modules"},
	}
	for address, want := range map[string]string{
		"https://forge.example:3000/git/Acme/modules.git":              "modules",
		"ssh://git@forge.example:2222/acme/modules":                    "modules",
		"https://forge.example:3000/git/acme/infra.git":                "",
		"https://forge.example:3000/git/acme/other.git":                "",
		"https://forge.example:3000/git/acme/modules.git/../other.git": "",
		"https://forge.example/git/acme/modules.git":                   "",
		"https://other.example:3000/git/acme/modules.git":              "",
	} {
		u, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		if repo, ok := c.Readable(u); repo.Name != want || ok != (want != "") {
			t.Errorf("%s: got %q, %t; want %q", address, repo.Name, ok, want)
		}
	}
}
