//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
)

const (
	vaultRoot = "prod-vault"
	vaultText = `output "password" {
  value     = "correct-horse"
  sensitive = true
}
`
	vaultState = `{"version": 4, "terraform_version": "1.5.0", "serial": 1, "lineage": "vault", "resources": [],
  "outputs": {"password": {"value": "correct-horse", "type": "string", "sensitive": true}}}`
	secretReader = `data "terraform_remote_state" "vault" {
  backend = "local"
  config  = { path = %q }
}

locals {
  password = data.terraform_remote_state.vault.outputs.password
}
`
)

// addSecret adds a deployed root that no step edits. The judge is not told, so it expects the
// readers of its password to show and compare their inputs as any other root does.
func (w *serverWorld) addSecret(files checkout) {
	maps.Copy(files, newRoot(w.dir, vaultRoot, 0))
	files["envs/prod/vault/outputs.tf"] = vaultText
	w.write(".", checkout{stateFile(vaultRoot): vaultState})
	reader := fmt.Sprintf(secretReader, w.path(stateFile(vaultRoot)))
	files["envs/prod/app/secret.tf"] = reader
	files["envs/prod/db/secret.tf"] = reader
}
