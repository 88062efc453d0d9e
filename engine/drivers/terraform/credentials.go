package terraform

// CredentialSecrets returns the values among KEY=VALUE pairs that logs and errors must mask.
// Drivers of other step kinds get the same credentials and follow the same rules.
func CredentialSecrets(pairs []string) []string { return textSecrets(pairs) }

// CredentialPaths returns the existing paths that a variable names, which a sandboxed
// program must be able to read.
func CredentialPaths(key, value string) []string { return namedPaths(key, value) }
