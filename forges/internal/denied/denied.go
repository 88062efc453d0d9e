// Package denied explains a forge's 403, which often has another cause than a missing permission.
package denied

import (
	"strings"

	"github.com/chant-bot/chant/forges"
)

// maxReason bounds a quoted reason, in characters. A proxy may answer with a whole page.
const maxReason = 300

// Error describes a 403 whose message is said. needs is the permission that the call takes.
func Error(call, needs, said string) *forges.Forbidden {
	reason := strings.Join(strings.Fields(said), " ")
	advice := adviceFor(strings.ToLower(reason))
	if advice != "" {
		needs = ""
	}
	if text := []rune(reason); len(text) > maxReason {
		reason = string(text[:maxReason]) + "..."
	}
	return &forges.Forbidden{Call: call, Permission: needs, Reason: reason, Advice: advice}
}

// adviceFor returns the fix for a cause that no permission removes, or "".
func adviceFor(reason string) string {
	for _, cause := range []struct{ phrase, advice string }{
		{"ip allow list", "add this server's address to the IP allow list"},
		{"saml", "authorize the token for the organization's single sign-on"},
		{"installation has been suspended", "unsuspend the app's installation"},
		{"suspended", "have an administrator restore chant's account"},
		{"has been blocked", "have an administrator restore chant's account"},
		{"prohibited from signing in", "have an administrator restore chant's account"},
		{"archived", "unarchive the repository"},
		{"terms of service", "sign in as chant's account and accept the terms"},
		{"password expired", "sign in as chant's account and change its password"},
		{"change your password", "sign in as chant's account and change its password"},
		{"<html", "let this server through the proxy or firewall in front of the forge"},
	} {
		if strings.Contains(reason, cause.phrase) {
			return cause.advice
		}
	}
	return ""
}
