//go:build e2e || soak

package gitea_test

import (
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"net/url"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// grant returns an OAuth token of chant's account, which Gitea limits to the same scopes as an access token.
// Gitea hashes an access token 10,000 times for each request, which took two thirds of its own CPU time.
func (w *world) grant(scopes string) string {
	t := w.t
	t.Helper()
	var client struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	w.Do(t, giteatest.Admin, "POST", "user/applications/oauth2", object{"name": w.org, "redirect_uris": []string{w.URL}, "confidential_client": true}, &client)
	form := url.Values{
		"user_name": {"chant"}, "password": {"secret-secret"}, "client_id": {client.ID}, "client_secret": {client.Secret}, "redirect_uri": {w.URL},
		"scope": {scopes}, "state": {"state"}, "response_type": {"code"}, "granted": {"true"}, "grant_type": {"authorization_code"},
	}
	browser := http.Client{Jar: must(cookiejar.New(nil))(t), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	must(browser.PostForm(w.URL+"/user/login", form))(t).Body.Close()
	must(browser.Get(w.URL + "/login/oauth/authorize?" + form.Encode()))(t).Body.Close()
	for _, cookie := range browser.Jar.Cookies(must(url.Parse(w.URL))(t)) {
		if cookie.Name == "_csrf" {
			form.Set("_csrf", cookie.Value)
		}
	}
	granted := must(browser.PostForm(w.URL+"/login/oauth/grant", form))(t)
	granted.Body.Close()
	form.Set("code", must(granted.Location())(t).Query().Get("code"))
	issued := must(http.PostForm(w.URL+"/login/oauth/access_token", form))(t)
	defer issued.Body.Close()
	var token struct {
		Value string `json:"access_token"`
	}
	if err := json.NewDecoder(issued.Body).Decode(&token); err != nil || token.Value == "" {
		t.Fatalf("Gitea issued no token: %s, %v", issued.Status, err)
	}
	return token.Value
}
