package secrets

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

func secretValues(pairs []string, shortest int, public func(key, value string) bool) []string {
	var values []string
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		if !public(key, value) {
			values = append(values, value)
		}
		values = append(values, embeddedSecrets(value, shortest)...)
		if exec.IsTokenFile(value) {
			values = append(values, exec.TokenStart)
		}
	}
	return slices.DeleteFunc(values, func(v string) bool { return len(v) < shortest })
}

var (
	publicName = regexp.MustCompile(`(?i)_(REGION|PROFILE|PROFILE_ROLES|PROJECT|PROJECT_ID|ZONE|LOCATION|ENV|ENVIRONMENT|HOST|USER|USERNAME|EMAIL|ACCOUNT|` +
		`ACCOUNT_ID|TENANT_ID|SUBSCRIPTION_ID|CLIENT_ID|ROLE_ARN|SESSION_NAME|OWNER|ORGANIZATION|NAMESPACE|DEFAULT_OUTPUT|RETRY_MODE)$`)
	addressName = regexp.MustCompile(`_(URL|ENDPOINT|ADDR|HOST)$`)
	plainValue  = regexp.MustCompile(`^[\w.@:/+, -]{1,200}$`)
	base64Key   = regexp.MustCompile(`^[A-Za-z0-9+/]{40,}=*$`)
	// An address with a path or query, such as a webhook's, may be a secret as a whole.
	origin     = regexp.MustCompile(`^https?://([^/\s]*@)?[\w.:\[\]-]+/?$`)
	urlUser    = regexp.MustCompile(`(\w+)://([^/\s:]*)(?::([^\s]*))?@`)
	authHeader = regexp.MustCompile(`(?i)(?:authorization: *\w+ +|token: *|password=)([^\s;&"']+)`)
)

// isPublic reports whether a value is safe to show once its embedded secrets are masked.
func isPublic(pairs []string, key, value string) bool {
	if n, ok := strings.CutPrefix(key, "GIT_CONFIG_VALUE_"); ok && slices.ContainsFunc(pairs, func(pair string) bool {
		return strings.HasPrefix(pair, "GIT_CONFIG_KEY_"+n+"=url.")
	}) {
		return true
	}
	if filepath.IsAbs(value) {
		_, err := os.Stat(value)
		return err == nil
	}
	return strings.EqualFold(value, "true") || strings.EqualFold(value, "false") || origin.MatchString(value) ||
		strings.HasPrefix(key, "GIT_CONFIG_KEY_") || strings.EqualFold(key, "NO_PROXY") ||
		publicName.MatchString(key) && plainValue.MatchString(value)
}

// embeddedSecrets finds passwords and tokens inside URLs, headers and connection strings.
func embeddedSecrets(value string, shortest int) []string {
	var found []string
	for _, m := range urlUser.FindAllStringSubmatch(value, -1) {
		scheme := m[1]
		user := m[2]
		secret := m[3]
		if strings.HasPrefix(scheme, "http") && (secret == "" || secret == "x-oauth-basic") { //nolint:gosec // x-oauth-basic is a dummy password; the user name is the token
			secret = user
		}
		if secret != "" && len(secret) < shortest {
			secret = m[0] // too short to mask without its context
		}
		found = append(found, secret)
		if decoded, err := url.PathUnescape(secret); err == nil && decoded != secret {
			found = append(found, decoded)
		}
	}
	for _, m := range authHeader.FindAllStringSubmatch(value, -1) {
		found = append(found, m[1])
	}
	return found
}

// ForLogs returns the values to mask in logs and errors.
func ForLogs(pairs []string) []string {
	return secretValues(pairs, MinMasked, func(key, value string) bool { return isPublic(pairs, key, value) })
}

// ForDocuments returns the values to mask in plans and outputs. It returns fewer than ForLogs, because a change
// between two masked values would be invisible.
func ForDocuments(pairs []string) []string {
	return secretValues(pairs, minDocumentSecret, func(key, value string) bool {
		isPath := filepath.IsAbs(value) && !base64Key.MatchString(value)
		return isPublic(pairs, key, value) || addressName.MatchString(key) || isPath
	})
}

// Shorter values would be masked by chance.
const (
	MinMasked         = 4
	minDocumentSecret = 12
)

// Maskable returns the values that are long enough to mask.
func Maskable(values []string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return len(strings.TrimSpace(v)) < MinMasked })
}
