package config

import "testing"

func TestOnlyAServerForThisMachineGoesWithoutAToken(t *testing.T) {
	t.Parallel()
	const loopback, public = "127.0.0.1:8080", "https://chant.example.com"
	secret := Secret{text: "t", value: "t"}
	for name, tt := range map[string]struct {
		config    Config
		generated bool
	}{
		"loopback":               {Config{Listen: loopback, ExternalURL: "http://" + loopback}, false},
		"localhost":              {Config{Listen: "localhost:80", ExternalURL: "http://LocalHost/chant"}, false},
		"IPv6 loopback":          {Config{Listen: "[::1]:80", ExternalURL: "http://[::1]"}, false},
		"behind a proxy":         {Config{Listen: loopback, ExternalURL: public}, true},
		"a name like loopback":   {Config{Listen: loopback, ExternalURL: "http://localhost.example.com"}, true},
		"no externalUrl":         {Config{Listen: loopback}, true},
		"listening everywhere":   {Config{Listen: ":8080", ExternalURL: "http://" + loopback}, true},
		"a token of its own":     {Config{Listen: loopback, ExternalURL: public, Pages: Pages{Token: secret}}, false},
		"users who sign in":      {Config{Listen: loopback, ExternalURL: public, GitLab: Forge{Token: secret, ClientID: "id"}}, false},
		"a forge but no sign-in": {Config{Listen: loopback, ExternalURL: public, GitLab: Forge{Token: secret}}, true},
	} {
		if got := tt.config.NeedsGeneratedToken(); got != tt.generated {
			t.Errorf("%s: needs a generated token: %t, want %t", name, got, tt.generated)
		}
	}
}
