package github

import (
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestTheAPIAddressFollowsFromTheWebAddress(t *testing.T) {
	t.Parallel()
	for web, want := range map[string]string{
		"https://github.com":           "https://api.github.com/",
		"https://Acme.GHE.com/":        "https://api.acme.ghe.com/",
		"https://notghe.com":           "https://notghe.com/api/v3/",
		"http://git.example.com:8080/": "http://git.example.com:8080/api/v3/",
	} {
		if got := APIURL(web); got != want {
			t.Errorf("%s: got %s, want %s", web, got, want)
		}
	}
}

func TestAConnectionWithoutAnAddressUsesItsHosts(t *testing.T) {
	t.Parallel()
	got, err := apiURL(Config{Instance: engine.Instance{Kind: engine.GitHub, Host: "acme.ghe.com"}})
	if err != nil || got.String() != "https://api.acme.ghe.com/" {
		t.Errorf("got %v, %v", got, err)
	}
}
