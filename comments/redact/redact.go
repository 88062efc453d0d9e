// Package redact hides what looks like a secret, by its format or by its name, in all text that people see. It is a
// fallback for values that the planner did not mark as sensitive, and it never changes a digest.
package redact

import (
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Mark replaces each hidden value.
const Mark = "(redacted)"

// ActionsClaim starts the condition keys of an AWS role that trusts GitHub Actions. It only looks like the name of a secret.
const ActionsClaim = "token.actions.githubusercontent.com:"

// token is the format of one kind of credential. hint is a fixed substring of every match. Most text has no hint, and
// searching for one is far cheaper than running the regexp.
type token struct {
	hint   string
	format *regexp.Regexp
}

func format(hint, expr string) token { return token{hint, regexp.MustCompile(expr)} }

// privateKey is the hint of the only format that spans lines.
const privateKey = "PRIVATE KEY-----"

var tokens = [...]token{
	format("AKIA", `\bAKIA[A-Z2-7]{16}\b`), // AWS access key ids
	format("ASIA", `\bASIA[A-Z2-7]{16}\b`),
	format("ghp_", `\bghp_[A-Za-z0-9]{20,255}\b`), // GitHub
	format("gho_", `\bgho_[A-Za-z0-9]{20,255}\b`),
	format("ghu_", `\bghu_[A-Za-z0-9]{20,255}\b`),
	format("ghs_", `\bghs_[\w.-]{19,}[\w-]`), // may contain an app's ID and a JSON web token
	format("ghr_", `\bghr_[A-Za-z0-9]{20,255}\b`),
	format("github_pat_", `\bgithub_pat_[A-Za-z0-9_]{20,255}\b`),
	format("gl", `\bgl(?:pat|dt|rt|cbt|ptt|ft|imt|agent|soat|ffct|oas)-[A-Za-z0-9_.-]{16,}`), // GitLab
	format("xox", `\bxox[abeoprs]-[A-Za-z0-9-]{10,}`),                                        // Slack
	format("xapp-", `\bxapp-\d-[A-Za-z0-9-]{10,}`),
	format("hooks.slack.com", `https://hooks\.slack\.com/(?:services|workflows)/[A-Za-z0-9/_-]+`),
	format("/api/webhooks/", `https://(?:\w+\.)?discord(?:app)?\.com/api/webhooks/\d+/[A-Za-z0-9_-]+`),
	format("AIza", `\bAIza[A-Za-z0-9_-]{35}`), // Google
	format("ya29.", `\bya29\.[A-Za-z0-9_-]{20,}`),
	format("k_live_", `\b[sr]k_live_[A-Za-z0-9]{16,}\b`), // Stripe
	format("k_test_", `\b[sr]k_test_[A-Za-z0-9]{16,}\b`),
	format("whsec_", `\bwhsec_[A-Za-z0-9+/=]{16,}`),
	format("sk-", `\bsk-(?:ant-|proj-|svcacct-)?[A-Za-z0-9_-]{32,}`), // model services
	format("npm_", `\bnpm_[A-Za-z0-9]{36}\b`),
	format("pypi-", `\bpypi-[A-Za-z0-9_-]{50,}`),
	format("_v1_", `\bdo[opr]_v1_[0-9a-f]{64}\b`), // DigitalOcean
	format("hv", `\bhv[sbr]\.[A-Za-z0-9_-]{20,}`), // Vault
	format("s.", `\bs\.[A-Za-z0-9]{24}\b`),
	format(".atlasv1.", `\b[A-Za-z0-9]{14}\.atlasv1\.[A-Za-z0-9_-]{60,}`), // HCP Terraform
	format("SG.", `\bSG\.[A-Za-z0-9_-]{16,}\.[A-Za-z0-9_-]{16,}`),         // SendGrid
	format("shp", `\bshp(?:at|ca|pa|ss)_[0-9a-fA-F]{32}\b`),               // Shopify
	format("AGE-SECRET-KEY-1", `\bAGE-SECRET-KEY-1[0-9A-Z]{58}\b`),
	format("dckr_pat_", `\bdckr_pat_[A-Za-z0-9_-]{20,}`),
	format("eyJ", `eyJ[A-Za-z0-9_-]{8,}\.eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]*`), // JSON web tokens
	format(privateKey, `(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?(?:-----END [A-Z0-9 ]*PRIVATE KEY-----|$)`),
}

// These patterns match a secret together with the text before it. The first group is kept, and the secret is hidden.
var (
	userinfo = regexp.MustCompile(`(\b[a-zA-Z][a-zA-Z0-9+.-]*://[^\s/@:]*:)[^\s/@]+@`)
	header   = regexp.MustCompile(`(?i)(\b(?:authorization|proxy-authorization|private-token|x-api-key|cookie)["']?\s*[:=]\s*["']?(?:(?:bearer|basic|token)\s+)?)[^\s"']+`)
	bearer   = regexp.MustCompile(`(?i)(\b(?:bearer|basic)\s+)[A-Za-z0-9+/=._~-]{16,}`)
	azure    = regexp.MustCompile(`(?i)(\b(?:AccountKey|SharedAccessKey|SharedAccessSignature|sig)=)[^\s;&"']{8,}`)
	assigned = regexp.MustCompile(`(^|[^/A-Za-z0-9_.-])([A-Za-z][A-Za-z0-9_.-]{0,99})(["'\]]*\s*(?:=>|[:=])\s*)("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[^\s"',;&|)\]}]+)`)
)

// progress is what Terraform prints after a resource's address, as in "random_password.db: Creating...".
var progress = regexp.MustCompile(`^((Creating|Modifying|Destroying|Reading|Importing|Refreshing( state)?|Still [a-z]+)\.\.\.(\s|$)|(Creation|Modifications|Destruction|Read|Refresh|Import) complete\b|Provisioning with '|Plan to [a-z]+\b|Drift detected \()`)

// setting matches a value that is empty or a switch, and so is no secret, as in EC2's "http_tokens": "required".
var setting = regexp.MustCompile(`^("(required|optional|enabled|disabled|)"|\[\]|\{\})([\s,}]|$)`)

// Text hides what looks like a secret in running text: known token formats,
// credentials in URLs and headers, and values assigned to secret names.
func Text(s string) string {
	for _, t := range tokens {
		switch {
		case !strings.Contains(s, t.hint):
		case t.hint == privateKey:
			s = t.format.ReplaceAllString(s, Mark)
		default:
			s = inLinesWith(s, t.hint, t.format, Mark)
		}
	}
	s = inLinesWith(s, "://", userinfo, "${1}"+Mark+"@")
	var b strings.Builder
	for part := range statements(s) {
		if mayNameSecret(part) {
			part = hideNamed(part)
		}
		b.WriteString(part)
	}
	return b.String()
}

// inLinesWith replaces the matches of format, which must not span lines, in the lines that contain hint. Running the
// regexp on a whole plan would take seconds.
func inLinesWith(s, hint string, format *regexp.Regexp, with string) string {
	if !strings.Contains(s, hint) {
		return s
	}
	var b strings.Builder
	for line := range strings.Lines(s) {
		if strings.Contains(line, hint) {
			line = format.ReplaceAllString(line, with)
		}
		b.WriteString(line)
	}
	return b.String()
}

// statements splits a text into pieces that can be redacted separately. It splits only after a line that ends in a comma
// or a bracket, so that a name stays with its value.
func statements(s string) iter.Seq[string] {
	return func(yield func(string) bool) {
		start, end := 0, 0
		for line := range strings.Lines(s) {
			end += len(line)
			ends := strings.ContainsAny(line[max(0, len(line)-2):], ",{[}")
			if end < len(s) && !ends {
				continue
			}
			if !yield(s[start:end]) {
				return
			}
			start = end
		}
	}
}

// stems has a substring of every name that hideNamed looks for, so that text without any can be skipped. The long s (ſ) is
// listed because a case-insensitive regexp matches it as "s".
var stems = [...]string{"authorization", "basic", "bearer", "connection", "cookie", "credential", "dsn", "key", "pass", "pwd", "secret", "sig", "token", "ſ"}

func mayNameSecret(s string) bool {
	s = strings.ToLower(s)
	return slices.ContainsFunc(stems[:], func(stem string) bool { return strings.Contains(s, stem) })
}

// hideNamed hides the values after the names of headers and secrets.
func hideNamed(s string) string {
	s = header.ReplaceAllString(s, "${1}"+Mark)
	s = bearer.ReplaceAllString(s, "${1}"+Mark)
	s = azure.ReplaceAllString(s, "${1}"+Mark)
	return hideAssigned(s)
}

// hideAssigned hides the values that are assigned to secret names. A value of another name is searched too if a space or a
// quote sets it off, as in "init: token = x". Without one it is a single value, as in an ARN.
func hideAssigned(s string) string {
	var b strings.Builder
	for {
		at := assigned.FindStringSubmatchIndex(s)
		if at == nil {
			b.WriteString(s)
			return b.String()
		}
		name, value, from, to := s[at[4]:at[5]], s[at[8]:at[9]], at[8], at[9]
		glued := !strings.ContainsAny(s[from-1:from+1], " \t\n\"'")
		b.WriteString(s[:from])
		switch {
		case !SecretName(name) && !glued:
			to = from
		case s[at[4]:from] == ActionsClaim, !SecretName(name), value == "null" || value == "true" || value == "false" || strings.HasPrefix(value, "(") || progress.MatchString(s[from:]) || setting.MatchString(s[from:]):
			b.WriteString(value)
		default:
			b.WriteString(Mark)
		}
		s = s[to:]
	}
}

// secretWord reports whether a word by itself names a secret. Each word here and in secretPair must contain one of the
// stems.
func secretWord(w string) bool {
	switch w {
	case "password", "passwd", "passphrase", "passcode", "pwd", "secret", "secrets", "token", "tokens",
		"apikey", "authtoken", "accesskey", "secretkey", "privatekey", "credential", "credentials", "dsn":
		return true
	}
	return false
}

// secretPair reports whether two words together name a secret.
func secretPair(pair string) bool {
	switch pair {
	case "api key", "private key", "secret key", "access key", "account key", "master key", "shared key",
		"signing key", "encryption key", "auth key", "license key", "storage key", "connection string":
		return true
	}
	return false
}

// aboutWord reports whether a name that ends in w describes a secret and does not hold it, as "secret_arn" does.
func aboutWord(w string) bool {
	switch w {
	case "id", "ids", "arn", "arns", "name", "names", "ref", "version", "versions", "type", "types",
		"ttl", "lifetime", "expiration", "expires", "expiry", "days", "period", "validity", "rotation",
		"length", "size", "count", "enabled", "required", "status", "mode", "usage", "policy",
		"path", "paths", "file", "prefix", "url", "uri", "endpoint", "region", "store", "stores", "source",
		"audience", "issuer", "algorithm", "format", "fingerprint":
		return true
	}
	return false
}

// SecretName reports whether a value under this name is to be hidden:
// "db_password", "apiKey", "client-secret", but not "secret_arn" or
// "token_ttl".
func SecretName(name string) bool {
	words := split(name)
	if len(words) == 0 || aboutWord(words[len(words)-1]) {
		return false
	}
	for i, w := range words {
		if secretWord(w) || i > 0 && secretPair(words[i-1]+" "+w) {
			return true
		}
	}
	return false
}

// split cuts a name into lower-case words at separators and case changes.
func split(name string) []string {
	var words []string
	var w []rune
	flush := func() {
		if len(w) > 0 {
			words = append(words, strings.ToLower(string(w)))
			w = w[:0]
		}
	}
	runes := []rune(name)
	for i, r := range runes {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			flush()
			continue
		}
		upper := unicode.IsUpper(r)
		afterLower := i > 0 && !unicode.IsUpper(runes[i-1])
		beforeLower := i+1 < len(runes) && unicode.IsLower(runes[i+1])
		if upper && (afterLower || beforeLower) {
			flush()
		}
		w = append(w, r)
	}
	flush()
	return words
}
