package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestStoredSettingsYieldToOtherSources(t *testing.T) {
	t.Parallel()
	stored := map[string]string{
		"externalUrl": "https://chant.test", "repositories": "acme/infra", "pages.token": "a-stored-pages-token",
		"gitlab.webUrl": "https://git.test", "gitlab.token": "stored", "gitlab.webhookSecrets": "stored",
	}
	for name, tt := range map[string]struct {
		set                       map[string]string
		webURL, token, repo, note string
	}{
		"alone":           {nil, "https://git.test", "stored", "acme/infra", ""},
		"one setting":     {map[string]string{"gitlab.token": "flag"}, "https://git.test", "flag", "acme/infra", ": gitlab.token"},
		"the same secret": {map[string]string{"gitlab.token": "stored"}, "https://git.test", "stored", "acme/infra", ""},
		"the whole forge": {
			map[string]string{"gitlab.token": "flag", "gitlab.webhookSecrets": "flag"},
			"https://gitlab.com", "flag", "acme/infra", ": gitlab.token, gitlab.webhookSecrets, gitlab.webUrl",
		},
		"another forge": {map[string]string{"github.token": "flag", "github.webhookSecrets": "flag"}, "https://git.test", "stored", "git.test/acme/infra", ""},
	} {
		c, err := Load(ServerSource{
			Source: Source{Set: tt.set, Environ: []string{"CHANT_TERRAFORM=none"}},
			Stored: func(*Config) (map[string]string, error) { return stored, nil },
		})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		notes := strings.Join(c.Notes(), "\n")
		if c.GitLab.WebURL != tt.webURL || string(c.GitLab.Token.Value()) != tt.token || !slices.Equal(c.Repositories, []string{tt.repo}) ||
			!strings.HasSuffix(notes, tt.note) || (notes == "") != (tt.note == "") {
			t.Errorf("%s: notes %q\n%s", name, notes, c.Redacted())
		}
	}
}

func TestStoredCredentialsAreComparedByTheirValues(t *testing.T) {
	t.Parallel()
	entry := func(env, key string) string {
		return `{"Repository": "acme/infra", "Env": "` + env + `", "Apply": {"Env": {"KEY": "` + key + `"}}}`
	}
	const inFile = "credentials: [{repository: acme/infra, env: dev, apply: {env: {KEY: 'env:DEV_KEY'}}}]\n"
	for name, tt := range map[string]struct {
		file, stored string
		shared       bool
	}{
		"two keys":                {"", entry("prod", "one") + "," + entry("dev", "two"), false},
		"one key":                 {"", entry("prod", "one") + "," + entry("dev", "one"), true},
		"another key in the file": {inFile, entry("prod", "one"), false},
		"its key in the file":     {inFile, entry("prod", "two"), true},
	} {
		path := filepath.Join(t.TempDir(), "chant.yaml")
		if err := os.WriteFile(path, []byte(tt.file+"rules: [{name: production, contact: platform, envs: [prod], minApprovals: 2}]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Load(ServerSource{Source: Source{Path: path, Environ: []string{"DEV_KEY=two"}}, Stored: func(*Config) (map[string]string, error) {
			return map[string]string{
				"externalUrl": "https://chant.test", "repositories": "acme/infra", "credentials": "[" + tt.stored + "]",
				"gitlab.webUrl": "https://git.test", "gitlab.token": "stored", "gitlab.webhookSecrets": "stored",
			}, nil
		}})
		if refused := err != nil && strings.Contains(err.Error(), "is not under that rule"); refused != tt.shared || err != nil && !refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDefaultsAdaptToTheMachine(t *testing.T) {
	dir := t.TempDir()
	tofu := filepath.Join(dir, "tofu")
	if err := os.WriteFile(tofu, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	adapt := func(stateDir, planner, usual string, env map[string]string) string {
		c, defaults := Default(), Default()
		c.StateDir, c.Terraform, defaults.StateDir = stateDir, planner, usual
		c.adaptDefaults(env, defaults)
		return c.StateDir + " " + c.Terraform + " " + strings.Repeat("!", len(c.Notes()))
	}
	// Nobody can create a directory below a file, not even root.
	unusable, home := filepath.Join(tofu, "chant"), map[string]string{"HOME": "/home/ops"}
	for _, tt := range [][2]string{
		{adapt(unset, unset, unusable, home), "/home/ops/.local/state/chant tofu !!"},
		{adapt(unset, "none", unusable, map[string]string{"XDG_STATE_HOME": "/state"}), "/state/chant none !"},
		{adapt(unset, "none", dir+"/new/chant", home), dir + "/new/chant none "},
		{adapt("/given", "terraform", unusable, home), "/given terraform "},
	} {
		if tt[0] != tt[1] {
			t.Errorf("%q, want %q", tt[0], tt[1])
		}
	}
}

func TestAMistakeDoesNotBlameStoredSettings(t *testing.T) {
	t.Parallel()
	for _, variable := range []string{"CHANT_DRIFT_INTERVALL=1h", "CHANT_DRIFT_INTERVAL=soon", "CHANT_DATABASE_PASSWORD=env:NOT_SET"} {
		_, err := Load(ServerSource{
			Source: Source{Environ: []string{variable}},
			Stored: func(*Config) (map[string]string, error) { return map[string]string{"gitlab.token": "stored"}, nil },
		})
		if err == nil || strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "forge") {
			t.Errorf("%s: want that mistake alone, got %v", variable, err)
		}
	}
}

func TestAServerWithItsOwnForgeIsToldEveryMistake(t *testing.T) {
	t.Parallel()
	_, err := Load(ServerSource{
		Source: Source{Environ: []string{"CHANT_DRIFT_INTERVALL=1h", "CHANT_GITLAB_TOKEN=t", "CHANT_GITLAB_WEBHOOK_SECRETS=s", "CHANT_EXTERNAL_URL=ftp://a"}},
		Stored: func(*Config) (map[string]string, error) { return map[string]string{}, nil },
	})
	if err == nil || !strings.Contains(err.Error(), "CHANT_DRIFT_INTERVALL") || !strings.Contains(err.Error(), "externalUrl") {
		t.Error(err)
	}
}
