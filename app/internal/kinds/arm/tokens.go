package arm

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
)

// variable reads a setting by Terraform's name or by the Azure SDK's.
func variable(vars rest.Vars, name string) string {
	return cmp.Or(vars["ARM_"+name], vars["AZURE_"+name])
}

// tokens returns a source of access tokens for the credentials in vars. It never falls back to the machine's own
// identity.
func tokens(vars rest.Vars, endpoint string, client *http.Client) (func(context.Context) (string, error), error) {
	if token := variable(vars, "ACCESS_TOKEN"); token != "" {
		return func(context.Context) (string, error) { return token, nil }, nil
	}
	authority := cmp.Or(vars["AZURE_AUTHORITY_HOST"], cloud.AzurePublic.ActiveDirectoryAuthorityHost)
	options := azcore.ClientOptions{Transport: client, Cloud: cloud.Configuration{ActiveDirectoryAuthorityHost: authority}}
	tenant, id, secret := variable(vars, "TENANT_ID"), variable(vars, "CLIENT_ID"), variable(vars, "CLIENT_SECRET")
	assertion, file := vars["ARM_OIDC_TOKEN"], cmp.Or(vars["ARM_OIDC_TOKEN_FILE_PATH"], vars["AZURE_FEDERATED_TOKEN_FILE"])
	var credential azcore.TokenCredential
	var err error
	switch {
	case tenant == "" || id == "" || secret+assertion+file == "":
		err = errors.New("the credentials have no Azure identity; set ARM_TENANT_ID and ARM_CLIENT_ID with ARM_CLIENT_SECRET or ARM_OIDC_TOKEN, or set ARM_ACCESS_TOKEN")
	case secret != "":
		credential, err = azidentity.NewClientSecretCredential(tenant, id, secret, &azidentity.ClientSecretCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	default:
		credential, err = azidentity.NewClientAssertionCredential(tenant, id, func(context.Context) (string, error) {
			if assertion != "" {
				return assertion, nil
			}
			data, err := os.ReadFile(file)
			return strings.TrimSpace(string(data)), err
		}, &azidentity.ClientAssertionCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	}
	return func(ctx context.Context) (string, error) {
		token, err := credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{endpoint + "/.default"}})
		return token.Token, err
	}, err
}
