package arm

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

const publicEnvironment = `{"name": "AzureCloud", "resourceManager": "https://management.azure.com/", "portal": "https://portal.azure.com",
	"graph": "https://graph.windows.net/", "graphAudience": "https://graph.windows.net/", "batch": "https://batch.core.windows.net/",
	"authentication": {"loginEndpoint": "https://login.microsoftonline.com/", "tenant": "common", "identityProvider": "AAD",
		"audiences": ["https://management.core.windows.net/", "https://management.azure.com/"]},
	"suffixes": {"storage": "core.windows.net", "keyvaultDns": ".vault.azure.net", "sqlServerHostname": ".database.windows.net",
		"acrLoginServer": ".azurecr.io", "azureFrontDoorEndpointSuffix": "azurefd.net"}}`

// environment returns the value of the template function environment(). For any endpoint but the public cloud's, it reads
// that from the endpoint's metadata.
func (d *deployment) environment(ctx context.Context) (value, error) {
	if d.endpoint != publicCloud {
		metadata, err := d.fetch(ctx, "/metadata/endpoints", "2022-09-01")
		if err != nil || !metadata.IsAbsent() {
			return environmentOf(metadata), err
		}
		d.warn("ARM_ENDPOINT does not serve /metadata/endpoints, so environment() has the values of the public Azure cloud.")
	}
	return digest.Decode([]byte(publicEnvironment))
}

// environmentOf converts an endpoint's metadata to the form of environment(), which has a dot before some DNS suffixes
// and a slash after the login endpoint.
func environmentOf(metadata value) value {
	for _, name := range []string{"keyvaultDns", "sqlServerHostname", "acrLoginServer"} {
		if suffix := rest.Text(rest.Field(metadata, "suffixes", name)); suffix != "" {
			metadata = withField(metadata, str("."+strings.TrimPrefix(suffix, ".")), "suffixes", name)
		}
	}
	if login := rest.Text(rest.Field(metadata, "authentication", "loginEndpoint")); login != "" {
		metadata = withField(metadata, str(strings.TrimSuffix(login, "/")+"/"), "authentication", "loginEndpoint")
	}
	return metadata
}
