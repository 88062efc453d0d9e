package config

import (
	"strings"
	"testing"
)

func TestModuleRepositoriesNeedAGitHubApp(t *testing.T) {
	t.Parallel()
	token := Secret{text: "t", value: "t"}
	c := Config{
		GitHub: Forge{WebURL: "https://github.example", AppID: 1}, GitLab: Forge{WebURL: "https://gitlab.example", Token: token},
		OtherForges: OtherForges{GitHub: []Forge{{WebURL: "https://token.example", Token: token}}},
	}
	for name, want := range map[string]string{
		"github.example/acme/modules":         "",
		"gitlab.example/acme/modules":         "only a GitHub App",
		"token.example/acme/modules":          "only a GitHub App",
		"github.example/acme/*":               "want owner/name",
		"github.example/acme/modules.git":     "without .git",
		"https://github.example/acme/modules": "want owner/name",
	} {
		if _, err := c.module(name); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}
