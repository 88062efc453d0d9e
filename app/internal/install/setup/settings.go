package setup

import (
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// Settings are what the pages collect. They are only ever stored encrypted.
type Settings struct {
	ExternalURL  string   `json:"externalUrl"`
	Repositories []string `json:"repositories"`
	PagesToken   string   `json:"pagesToken"`
	Forge        Forge    `json:"forge"`
	Credentials  []entry  `json:"credentials,omitempty"`
}

// Forge is the connection to one forge.
type Forge struct {
	Kind          engine.ForgeKind `json:"kind"`
	WebURL        string           `json:"webUrl"`
	APIURL        string           `json:"apiUrl"`
	AppID         int64            `json:"appId"`
	AppURL        string           `json:"appUrl"`
	PrivateKey    string           `json:"privateKey"`
	Token         string           `json:"token"`
	WebhookSecret string           `json:"webhookSecret"`
	ClientID      string           `json:"clientId"`
	ClientSecret  string           `json:"clientSecret"`
	// Callback is the redirect URL that the OAuth application was registered with.
	Callback string `json:"callback"`
	// AdminToken created Account, and gives it access to the repositories. Only an unfinished setup has them.
	AdminToken string `json:"adminToken,omitempty"`
	Account    string `json:"account,omitempty"`
}

func (f *Forge) connected() bool { return f.AppID != 0 || f.Token != "" }

// connectTo replaces the connection. The names of repositories do not carry over to another server.
func (s *Settings) connectTo(f Forge) {
	if f.WebURL != s.Forge.WebURL {
		s.Repositories = nil
	}
	s.Forge = f
}

// values returns the settings by their keys in the configuration.
func (s Settings) values() map[string]string {
	f, prefix := s.Forge, string(s.Forge.Kind)+"."
	values := map[string]string{
		"externalUrl": s.ExternalURL, "repositories": strings.Join(s.Repositories, ","), "pages.token": s.PagesToken,
		prefix + "webUrl": f.WebURL, prefix + "apiUrl": f.APIURL, prefix + "privateKey": f.PrivateKey, prefix + "token": f.Token,
		prefix + "webhookSecrets": f.WebhookSecret, prefix + "clientId": f.ClientID, prefix + "clientSecret": f.ClientSecret,
	}
	if f.AppID != 0 {
		values[prefix+"appId"] = strconv.FormatInt(f.AppID, 10)
	}
	if len(s.Credentials) > 0 {
		text, _ := json.Marshal(s.Credentials) //nolint:errchkjson // it has only strings
		values["credentials"] = string(text)
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}

func (s Settings) callback() string { return s.ExternalURL + "/auth/callback" }
