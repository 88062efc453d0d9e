package setup_test

import (
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAppVisibility(t *testing.T) {
	t.Parallel()
	const public, private = "Any GitHub account can", "can sign in, so"
	f, s := newForge(t, forgetest.NewGitHub), newServer(t, "")
	b := newBrowser(t).open(s.link()).submit("externalUrl", s.url, "forge", "github")
	for _, tt := range []struct{ org, choice, manifest, says string }{
		{"", "", `"public":true`, public},
		{"", "private", `"public":false`, "Only you " + private},
		{"acme", "", `"public":false`, "Only members of acme " + private},
		{"acme", "public", `"public":true`, public},
	} {
		b.open(s.url+"/setup/connect").submit("webUrl", f.URL(), "organisation", tt.org, "visibility", tt.choice).shows(ok, tt.manifest, tt.says)
	}
	b.open(s.url+"/setup/connect").submit("webUrl", f.URL(), "visibility", "internal").shows(refused, "choose")
}
