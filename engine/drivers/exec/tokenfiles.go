package exec

import (
	"path/filepath"
	"strings"
)

// TokenDirPrefix starts the name of a directory with the token files of one step.
const TokenDirPrefix = "chant-login-" //nolint:gosec // not a secret

// IsTokenFile reports whether a file is rewritten while its step runs, so that a copy would expire.
func IsTokenFile(path string) bool {
	return strings.HasPrefix(filepath.Base(filepath.Dir(path)), TokenDirPrefix)
}
