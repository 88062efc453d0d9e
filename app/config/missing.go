package config

import (
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/snippet"
)

// missing returns one block with the required settings that errs name and that no source gives.
func (c *Config) missing(file snippet.Server, errs []error) snippet.Block {
	named := map[string]bool{}
	for _, err := range errs {
		key, _, _ := strings.Cut(err.Error(), ": ")
		named[key] = true
	}
	var fields []snippet.Field
	add := func(lacks bool, key string, value snippet.Value) {
		if lacks {
			fields = append(fields, snippet.Set(key, value))
		}
	}
	secret := func(lacks bool, key string) { add(lacks, key, file.Secret(key)) }
	repository := "OWNER/NAME"
	if forges := c.Forges(); len(forges) > 1 {
		repository = forges[0].Instance.Host + "/" + repository
	}
	add(c.ExternalURL == "", "externalUrl", snippet.Text("https://HOST"))
	add(len(c.Repositories) == 0, "repositories", snippet.Texts(repository))
	for _, f := range c.all() {
		if !f.First { // an item of otherForges is reported by its index
			continue
		}
		token := named[f.Key+".clientId"] && !f.Configured() && f.PrivateKey.IsZero()
		used := token || f.Configured()
		add(used && f.WebURL == "", f.Key+".webUrl", snippet.Text("https://FORGE_HOST"))
		secret(token, f.Key+".token")
		secret(f.Instance.Kind == engine.GitHub && f.AppID != 0 && f.PrivateKey.IsZero() && f.Token.IsZero(), f.Key+".privateKey")
		secret(f.SignIn() && f.ClientSecret.IsZero(), f.Key+".clientSecret")
		add(used && len(f.WebhookSecrets) == 0, f.Key+".webhookSecrets", snippet.List(file.Secret(f.Key+".webhookSecret")))
	}
	return file.Block(fields...)
}
