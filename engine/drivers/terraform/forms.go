package terraform

import "github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"

// SecretForms returns the encodings of a secret that a plan's copies are recognised in, or nil for a short one.
func SecretForms(secret string) []string { return secrets.Forms(secret) }
