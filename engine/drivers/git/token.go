package git

import (
	"context"
	"encoding/base64"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// Access is what a checkout made by a CI job usually lacks. The zero value adds nothing.
type Access struct {
	// Token authenticates to Server, the forge's web address, if the checkout has no credentials
	// for it. It is sent to no other host and is never stored.
	Server, Token string
	// PushToken returns the token for one push, in place of Token. It may be nil.
	PushToken func(ctx context.Context) (string, error)
	// Trusted allows a checkout that another user owns, as one mounted into a container.
	Trusted bool
	// Account returns the committer to use if none is configured. It may be nil.
	Account func(ctx context.Context) (Person, error)
}

const (
	tokenVar  = "CHANT_GIT_PASSWORD" //nolint:gosec // the name of a variable
	tokenUser = "x-access-token"
	// tokenHelper is a git credential helper.
	tokenHelper = `!f() { cat >/dev/null; [ "$1" != get ] || printf 'username=` + tokenUser + `\npassword=%s\n' "$` + tokenVar + `"; }; f`
	// gitlabJobUser is the user name of GitLab's job token, which usually cannot push and whose pushes start no
	// pipeline.
	gitlabJobUser = "gitlab-ci-token"
)

// tokenUse says which commands get the forge token.
type tokenUse int

const (
	useUndecided tokenUse = iota
	useNever
	useAlways
	// useToPush leaves fetches to GitLab's job token, which can also read other projects' submodules.
	useToPush
)

// tokenAuth authenticates a checkout, its submodules and its LFS downloads.
type tokenAuth struct {
	checkout      *repository
	origin, value string
	pushValue     func(ctx context.Context) (string, error)

	mu  sync.Mutex
	use tokenUse
}

// originOf returns the scheme, host and port of a web address, and "" for any other.
func originOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	port, ok := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	if !ok || u.Host == "" {
		return ""
	}
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), port)
}

// addTo returns the environment of a command that talks to a remote, and the secrets in it.
func (t *tokenAuth) addTo(ctx context.Context, base []string, push bool) (env, secrets []string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.use == useUndecided {
		t.use, err = t.decide(ctx)
		if err != nil {
			return nil, nil, err
		}
	}
	value := t.value
	if push && t.pushValue != nil {
		if t.use == useNever {
			return nil, nil, errors.New("the checkout would not push with the app's token; use the forge's web address as its remote, and check out with persist-credentials: false")
		}
		if value, err = t.pushValue(ctx); err != nil {
			return nil, nil, err
		}
	}
	basic := base64.StdEncoding.EncodeToString([]byte(tokenUser + ":" + value))
	if len(value) >= minTokenLength {
		secrets = []string{value, basic}
	}
	switch {
	case t.use == useAlways:
		// The empty value removes other helpers, which git would ask to store the token.
		key := "credential." + t.origin + ".helper"
		return append(withSettings(base, []setting{{key, ""}, {key, tokenHelper}}), tokenVar+"="+value), secrets, nil
	case t.use == useToPush && push:
		// Only a header overrides credentials in the URL, and git would send it on after a redirect.
		section := "http." + t.origin
		return withSettings(base, []setting{{section + ".extraHeader", "Authorization: Basic " + basic}, {section + ".followRedirects", "false"}}), secrets, nil
	}
	return base, secrets, nil
}

// decide says which commands need the forge token, by looking for the checkout's own credentials. It need not check
// .netrc, which takes precedence anyway.
func (t *tokenAuth) decide(ctx context.Context) (tokenUse, error) {
	repo := t.checkout
	address, err := repo.pushAddress(ctx)
	if err != nil {
		return useUndecided, err
	}
	if originOf(address) != t.origin {
		return useNever, nil
	}
	if hasSetting(repo.config, "http.", ".extraheader") {
		header, err := repo.cmd.run(ctx, call{args: []string{"config", "--get-urlmatch", "http.extraHeader", withoutUserInfo(address)}})
		if err != nil {
			return useUndecided, err
		}
		if strings.HasPrefix(strings.ToLower(string(header.Stdout)), "authorization:") {
			return useNever, nil
		}
	}
	if !repo.mayHavePassword(address) {
		return useAlways, nil
	}
	own, err := repo.cmd.run(ctx, call{args: []string{"credential", "fill"}, stdin: strings.NewReader("url=" + address + "\n\n")})
	switch {
	case err != nil:
		return useUndecided, err
	case strings.Contains(string(own.Stdout), "\nusername="+gitlabJobUser+"\n"):
		return useToPush, nil
	case own.ExitCode == 0:
		return useNever, nil
	}
	return useAlways, nil
}

// pushAddress returns the remote's first push address. Only git knows how to rewrite one.
func (r *repository) pushAddress(ctx context.Context) (string, error) {
	addresses := slices.DeleteFunc(slices.Clone(r.config), func(s setting) bool { return s.key != "remote."+r.cmd.remote+".url" })
	if len(addresses) == 1 && !hasSetting(r.config, "url.", "") && !hasSetting(r.config, "remote.", ".pushurl") {
		return addresses[0].value, nil
	}
	out, err := r.cmd.git(ctx, "remote", "get-url", "--push", "--", r.cmd.remote)
	return strings.TrimSpace(string(out)), err
}

// mayHavePassword reports whether git has any of the sources in gitcredentials(7) for an address.
func (r *repository) mayHavePassword(address string) bool {
	return strings.Contains(address, "@") || hasSetting(r.config, "credential.", "") || hasSetting(r.config, "core.askpass", "") ||
		slices.ContainsFunc(r.cmd.env, func(kv string) bool {
			name, program, _ := strings.Cut(kv, "=")
			return program != "" && (name == "GIT_ASKPASS" || name == "SSH_ASKPASS")
		})
}
