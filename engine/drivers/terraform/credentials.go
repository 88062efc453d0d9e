package terraform

import (
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
)

// CredentialSecrets returns the values among KEY=VALUE pairs that logs and errors must mask.
// Drivers of other step kinds get the same credentials and follow the same rules.
func CredentialSecrets(pairs []string) []string { return secrets.ForLogs(pairs) }

// CredentialPaths returns the existing paths that a variable names, which a sandboxed
// program must be able to read.
func CredentialPaths(key, value string) []string { return sandbox.NamedPaths(key, value) }

// SecretForms returns the encodings in which a plan may repeat a secret, such as base64. It returns nil for a
// short secret.
func SecretForms(secret string) []string { return secrets.Forms(secret) }
