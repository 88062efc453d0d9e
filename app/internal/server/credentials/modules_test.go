package credentials_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
)

// start returns a forge with three private repositories, and tokens for the listed names.
func start(t *testing.T, listed ...string) (*forgetest.Forge, *credentials.ModuleTokens) {
	t.Helper()
	f := forgetest.Start(t)
	for _, name := range []string{"acme/modules", "acme/modules-secret", "tools/shared"} {
		owner, short, _ := strings.Cut(name, "/")
		forgetest.Must(forgetest.Must(f.CreateRepo(owner, short)).Commit("main", map[string]string{"main.tf": ""}, f.User("alice")))
	}
	app := forgetest.Must(f.CreateApp(forgetest.AppOptions{Slug: "chant"}))
	forgetest.Must(app.Install("acme"))
	forgetest.Must(app.Install("tools"))
	instance := engine.Instance{Kind: engine.GitHub, Host: strings.TrimPrefix(f.URL(), "http://")}
	all := forgetest.Must(github.New(github.Config{Instance: instance, APIURL: f.APIURL(), AppID: app.ID, PrivateKey: app.PrivateKeyPEM()}))
	tokens := &credentials.ModuleTokens{Forge: all.For, Now: time.Now}
	for _, name := range listed {
		owner, short, _ := strings.Cut(name, "/")
		tokens.Listed = append(tokens.Listed, config.ModuleRepository{Repo: engine.Repo{Instance: instance, Owner: owner, Name: short}, WebURL: f.URL()})
	}
	return f, tokens
}

func git(t *testing.T, pairs []string, stdin string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Env = append([]string{"PATH=/usr/bin:/bin", "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0", "GIT_ALLOW_PROTOCOL=http"}, pairs...)
	cmd.Dir, cmd.Stdin = t.TempDir(), strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestGitReadsOnlyTheListedRepositories(t *testing.T) {
	t.Parallel()
	f, tokens := start(t, "acme/modules", "tools/shared")
	pairs := forgetest.Must(tokens.Add(t.Context(), nil))
	for address, readable := range map[string]bool{
		f.URL() + "/acme/modules": true, f.URL() + "/tools/shared.git": true, "ssh://git@127.0.0.1/acme/modules.git": true, "git@127.0.0.1:acme/modules": true,
		f.URL() + "/acme/modules-secret.git": false,
	} {
		if out, err := git(t, pairs, "", "ls-remote", address); (err == nil) != readable {
			t.Errorf("%s: %v\n%s", address, err, out)
		}
	}

	filled := forgetest.Must(git(t, pairs, "url="+f.URL()+"/acme/modules.git\n", "credential", "fill"))
	_, token, _ := strings.Cut(strings.TrimSpace(filled), "password=")
	if !slices.Contains(terraform.CredentialSecrets(pairs), token) {
		t.Error("the token is not masked")
	}
	withToken := strings.Replace(f.URL(), "://", "://x-access-token:"+token+"@", 1)
	if _, err := git(t, nil, "", "ls-remote", withToken+"/acme/modules-secret.git"); err == nil {
		t.Error("the token reads a repository that is not listed")
	}
	clone := t.TempDir()
	forgetest.Must(git(t, pairs, "", "clone", f.URL()+"/acme/modules.git", clone))
	if out, err := git(t, pairs, "", "-C", clone, "push", "origin", "HEAD:refs/heads/new"); err == nil || !strings.Contains(out, "403") {
		t.Errorf("a push: %v\n%s", err, out)
	}
	if found, _ := exec.CommandContext(t.Context(), "grep", "-rlF", "-e", token, clone).Output(); len(found) > 0 {
		t.Errorf("the token is in %s", found)
	}
}

func TestTheOperatorsGitSettingsAndKeyKeepWorking(t *testing.T) {
	t.Parallel()
	f, tokens := start(t, "acme/modules")
	pairs := forgetest.Must(tokens.Add(t.Context(), []string{
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.https://mirror.example/.insteadOf", "GIT_CONFIG_VALUE_0=https://old.example/", "GIT_SSH_COMMAND=ssh -i key",
	}))
	for address, want := range map[string]string{
		"https://old.example/x":                 "https://mirror.example/x",
		"git@127.0.0.1:acme/modules.git":        f.URL() + "/acme/modules.git",
		"git@127.0.0.1:acme/modules-secret.git": "git@127.0.0.1:acme/modules-secret.git",
	} {
		if got, err := git(t, pairs, "", "ls-remote", "--get-url", address); got != want+"\n" {
			t.Errorf("%s: %q, %v", address, got, err)
		}
	}
}

func TestOnGHEComTheSSHUserIsTheSubdomain(t *testing.T) {
	t.Parallel()
	_, tokens := start(t, "acme/modules")
	tokens.Listed[0].WebURL = "https://Octo.ghe.com"
	pairs := forgetest.Must(tokens.Add(t.Context(), nil))
	for _, address := range []string{"octo@octo.ghe.com:acme/modules.git", "ssh://octo@octo.ghe.com/acme/modules.git", "git@octo.ghe.com:acme/modules.git"} {
		if got, err := git(t, pairs, "", "ls-remote", "--get-url", address); got != "https://Octo.ghe.com/acme/modules.git\n" {
			t.Errorf("%s: %q, %v", address, got, err)
		}
	}
}

func TestATokenIsReusedOnlyWhileMostOfItsHourIsLeft(t *testing.T) {
	t.Parallel()
	_, tokens := start(t, "acme/modules")
	after := func(d time.Duration) []string {
		tokens.Now = func() time.Time { return time.Now().Add(d) }
		return forgetest.Must(tokens.Add(t.Context(), nil))
	}
	if first := after(0); !slices.Equal(first, after(10*time.Minute)) || slices.Equal(first, after(20*time.Minute)) {
		t.Error("want the same token after 10 minutes, and a new one after 20")
	}
}

func TestARepositoryWithoutTheAppIsNamed(t *testing.T) {
	t.Parallel()
	for _, listed := range [][]string{{"acme/typo"}, {"acme/modules", "acme/typo"}} {
		_, tokens := start(t, listed...)
		if _, err := tokens.Add(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "typo; install it") {
			t.Errorf("%v: %v", listed, err)
		}
	}
}
