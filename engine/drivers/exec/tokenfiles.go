package exec

import (
	"bytes"
	"path/filepath"
	"strings"
)

// TokenDirPrefix starts the name of a directory with the token files of one step.
const TokenDirPrefix = "chant-login-" //nolint:gosec // not a secret

// IsTokenFile reports whether a file is rewritten while its step runs, so that a copy would expire.
func IsTokenFile(path string) bool {
	return strings.HasPrefix(filepath.Base(filepath.Dir(path)), TokenDirPrefix)
}

// TokenStart begins every token that the server issues: it encodes {"alg":"RS256","kid":"chant. In Cmd.Scrub it
// masks the whole token, since a renewed one is not known when the command starts.
const TokenStart = "eyJhbGciOiJSUzI1NiIsImtpZCI6ImNoYW50" //nolint:gosec // not a secret

const (
	tokenAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
	maxToken      = 64 << 10
)

// tokenLength returns the length of the token at the start of b.
func tokenLength(b []byte) int { return len(b) - len(bytes.TrimLeft(b, tokenAlphabet)) }

// openToken returns where a token starts that may continue after b, or else len(b).
func openToken(b []byte) int {
	word := max(len(bytes.TrimRight(b, tokenAlphabet)), len(b)-maxToken)
	if i := bytes.Index(b[word:], []byte(TokenStart)); i >= 0 {
		return word + i
	}
	return len(b)
}
