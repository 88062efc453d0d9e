package engine

import (
	"regexp"
	"strings"
)

// Login returns the login in a principal such as "github:alice". ours is false if it is not a user of this instance.
func (i Instance) Login(principal string) (login string, ours bool) {
	p := strings.ToLower(strings.TrimSpace(principal))
	at := strings.LastIndexByte(p, ':')
	if at < 0 || p[at+1:] == "" || strings.HasPrefix(p[at+1:], "@") {
		return "", false
	}
	login = p[at+1:]
	return login, i.Principal(login) == p
}

// Team splits an approvers entry such as "github:@org/team".
func (i Instance) Team(entry string) (org, team string, ok bool) {
	e := strings.ToLower(strings.TrimSpace(entry))
	prefix, name, found := strings.Cut(e, ":@")
	if !found || i.Principal("x") != prefix+":x" {
		return "", "", false
	}
	org, team, ok = strings.Cut(name, "/")
	return org, team, ok && org != "" && team != ""
}

// ShortName returns "alice" or "org/team" for a principal of this instance, and any other principal unchanged.
func (i Instance) ShortName(principal string) string {
	if login, ours := i.Login(principal); ours {
		return login
	}
	if org, team, ours := i.Team(principal); ours {
		return org + "/" + team
	}
	return principal
}

// ShortenBy applies ShortName to each principal that follows "by" in a text, as in "cancelled by github:alice". Other
// principals stay, because they may be examples of how to write one.
func (i Instance) ShortenBy(text string) string {
	return strings.ReplaceAll(text, "by "+i.Principal(""), "by ")
}

// noreply captures the login and the host in each forge's private commit address.
var noreply = map[ForgeKind]*regexp.Regexp{
	GitHub:  regexp.MustCompile(`^(?:\d+\+)?([^@+]+)@users\.noreply\.(.+)$`),
	GitLab:  regexp.MustCompile(`^\d+-([^@]+)@users\.noreply\.(.+)$`),
	Forgejo: regexp.MustCompile(`^(?:\d+\+)?([^@+]+)@(?:users\.)?noreply\.(.+)$`),
}

// LoginOfEmail returns the login in one of this instance's private commit addresses, such as
// 42+alice@users.noreply.github.com or 42-alice@users.noreply.gitlab.com.
func (i Instance) LoginOfEmail(email string) (login string, ok bool) {
	pattern, ok := noreply[i.Kind]
	if !ok {
		return "", false
	}
	match := pattern.FindStringSubmatch(strings.ToLower(email))
	hostname, _, _ := strings.Cut(i.Host, ":")
	if match == nil || match[2] != hostname && match[2] != i.Host {
		return "", false
	}
	return match[1], true
}

// MachineEmail reports whether an address is the forge's own. The forge commits with it when a user merges or edits in
// the browser, and that user is the commit's author.
func (i Instance) MachineEmail(email string) bool {
	return strings.EqualFold(email, "noreply@"+i.Host)
}
