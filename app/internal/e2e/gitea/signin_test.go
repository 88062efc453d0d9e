//go:build e2e || soak

package gitea_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// pagesUser is a user in a browser.
type pagesUser struct {
	journey
	*browsertest.Browser

	pages string
}

// newPagesUser starts a server with an OAuth application and drift checks, and signs a user in.
func newPagesUser(t *testing.T, login string) pagesUser {
	t.Helper()
	return signInTo(t, newJourney(t), login)
}

func signInTo(t *testing.T, w journey, login string) pagesUser {
	t.Helper()
	address := "127.0.0.1:" + testenv.Port(t)
	var client struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	w.Do(t, giteatest.Admin, "POST", "user/applications/oauth2", object{
		"name": "chant", "redirect_uris": []string{"http://" + address + "/auth/callback"}, "confidential_client": true,
	}, &client)
	w.settings = object{"listen": address, "externalUrl": "http://" + address, "drift": object{"interval": "24h"}, "forgejo": object{
		"token": w.token, "webhookSecrets": []string{hookSecret}, "webUrl": w.URL, "clientId": client.ID, "clientSecret": client.Secret,
	}}
	w.serve()
	gitea.Get(t, login)
	u := pagesUser{w, browsertest.Start(t), "http://" + address}
	u.Open(u.pages)
	u.Look("sign-in")
	u.Follow("a.primary")
	u.Fill("#user_name", login)
	u.Fill("#password", "secret-secret")
	u.Follow("form button.primary")
	u.Follow("#authorize-app")
	u.shows("Sign out")
	return u
}

func (u pagesUser) shows(texts ...string) {
	u.t.Helper()
	page := u.Text()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			u.t.Fatalf("%s does not show %q:\n%s", u.Browser.URL(), text, page)
		}
	}
}

// press presses a button, checks the page that it leads to, and lets the server react.
func (u pagesUser) press(button string, texts ...string) {
	u.t.Helper()
	u.Follow(button)
	u.shows(texts...)
	u.react()
}

func TestOnlyTeamsThatReadCodeSeeThePages(t *testing.T) {
	t.Parallel()
	u := newPagesUser(t, "erin")
	u.propose("wider", "Serve", u.edits(appTF, "listens in", "serves"))
	u.Follow(".account button")
	u.shows("Sign in with")

	// The server has cached that erin has no access, and only a restart or a minute ends that.
	joins := func(team string, units object) {
		u.team(team, "erin", units)
		u.stop()
		u.serve()
		u.Open(u.pages + "/plans/1")
	}
	joins("issues", object{"repo.issues": "write"})
	u.Follow("a.primary")
	u.shows("does not have read access")
	u.Look("no-access")
	joins("readers", object{"repo.code": "read", "repo.pulls": "read"})
	u.shows("Plan of #1") // the session has survived the restart
}

func TestAButtonNeedsWritePermissionWhenItIsPressed(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	gitea.Get(t, "grace") // no other test uses this account, which ends disabled
	w.as(giteatest.Admin, "PUT", "collaborators/grace", object{"permission": "write"}, nil)
	u := signInTo(t, w, "grace")
	p := u.propose("wider", "Serve", u.edits(appTF, "listens in", "serves"))
	u.Open(u.pages)
	u.as(giteatest.Admin, "PUT", "collaborators/grace", object{"permission": "read"}, nil)
	u.press(`form[action="/pulls/1/retry"] button`, "Nothing was done", "write")
	u.Look("refused")

	u.as(giteatest.Admin, "PUT", "collaborators/grace", object{"permission": "write"}, nil)
	u.approved(p)
	u.Open(u.pages + "/audit")
	u.shows("button retry", "\tgrace\t", "refused")

	// Gitea still reports the permission of an account that may not sign in.
	u.Open(u.pages)
	u.Do(t, giteatest.Admin, "PATCH", "admin/users/grace", object{"login_name": "grace", "prohibit_login": true}, nil)
	u.Follow(`form[action="/pulls/1/retry"] button`)
	u.shows("Sign in with")
}
