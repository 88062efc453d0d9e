package doctor

import (
	"bytes"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// issuer checks that each cloud accepts the server's URL as an OIDC issuer. It only warns, since a vendor may accept more
// than it documents.
func (r *repository) issuer() (out []finding) {
	var entries []config.Credentials
	for _, env := range r.serverEnvs() {
		entries = append(entries, r.Config.EntriesOf(r.listed, env.Name)...)
	}
	for _, vendor := range credentials.VendorsOf(entries) {
		switch refusal := vendor.Refusal(r.Config.ExternalURL); {
		case refusal == "":
			out = append(out, passed("%s has the form that %s needs", r.Config.ExternalURL, vendor.Name))
		case vendor.Name == credentials.AWS.Name && credentials.UsesEmulator(r.loaded):
			out = append(out, passed("the roles log in at a private STS, and not at AWS; %s", refusal))
		default:
			out = append(out, warning("%s", refusal).fixBy("%s", credentials.AddressFix))
		}
	}
	return out
}

var (
	azureBackend = regexp.MustCompile(`backend\s+"?azurerm\b`)
	azureStorage = regexp.MustCompile(`^ARM_(USE_AZUREAD|ACCESS_KEY|SAS_TOKEN)=`)
)

// azureKeys warns if a plan would open its state with the storage account's key. The variable is
// no default, because an identity that works with the key may have no role for blobs.
func (r *repository) azureKeys(what string, plan []string) []finding {
	if !slices.ContainsFunc(plan, func(pair string) bool { return strings.HasPrefix(pair, "ARM_CLIENT_ID=") }) || slices.ContainsFunc(plan, azureStorage.MatchString) {
		return nil
	}
	for _, p := range r.workspace.Projects {
		for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
			if r.fetchesAzureKey(p.Dir, p.Roots[name]) {
				return []finding{warning("%s does not set ARM_USE_AZUREAD, so the backend of a root such as %s asks for the storage account's key, which can write", what, name).
					fixBy("set ARM_USE_AZUREAD=true in both sets, and grant Storage Blob Data Reader to plans and Storage Blob Data Contributor to applies")}
			}
		}
	}
	return nil
}

func (r *repository) fetchesAzureKey(dir string, root project.Root) bool {
	checkout, err := os.OpenRoot(r.checkout)
	if err != nil {
		return false
	}
	defer checkout.Close()
	files, _ := tffiles.Load(checkout.FS(), path.Join(dir, root.Dir), "tofu") // "tofu" reads both .tf and .tofu files
	return root.BackendConfig["use_azuread_auth"]+root.EnvVars["ARM_USE_AZUREAD"] == "" && slices.ContainsFunc(files, func(f tffiles.File) bool {
		return azureBackend.Match(f.Text) && !bytes.Contains(f.Text, []byte("use_azuread_auth"))
	})
}
