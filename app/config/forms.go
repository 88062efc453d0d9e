package config

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/selectors"
)

// scpAddress is git's short form of an ssh address, as in git@github.com:acme/infra.git.
var scpAddress = regexp.MustCompile(`^[^/@]+@([^/:]+):/?(.*)$`)

// checkForms refuses a repository that is written as an address, and replaces other mistakes about it with the right form.
// No such form is accepted, because an entry that has had no effect would begin to hand out credentials.
// A name with .git that nothing else refuses still lets the server start, and is reported as matching nothing.
func (v *validator) checkForms(c *Config) {
	var wrong []error
	for _, item := range selectors.Items(selectors.Entries(c), selectors.Repositories) {
		about := func(err error) bool { return strings.HasPrefix(err.Error(), item.Key+": ") }
		refused := slices.ContainsFunc(v.errs, about)
		// An address is not quoted, because it may have a token.
		switch right := c.rightForm(item.Text); {
		case ownerPattern.MatchString(item.Text) && (!refused || right == item.Text):
			continue
		case ownerPattern.MatchString(right):
			wrong = append(wrong, fmt.Errorf("%s: want owner/name or host/owner/name, without .git, a scheme or a trailing slash; write %q", item.Key, right))
		case refused && !strings.ContainsAny(item.Text, "@?"):
			continue
		default:
			wrong = append(wrong, fmt.Errorf("%s: want owner/name or host/owner/name", item.Key))
		}
		v.errs = slices.DeleteFunc(v.errs, about)
	}
	v.errs = append(v.errs, wrong...)
}

// rightForm returns the name that an address of a repository, or of one of its pages, stands for.
func (c *Config) rightForm(text string) string {
	text = scpAddress.ReplaceAllString(strings.TrimSpace(text), "ssh://$1/$2")
	if address, err := url.Parse(text); err == nil && address.Scheme != "" && address.Host != "" {
		text = c.nameAt(address)
	}
	return strings.TrimSuffix(strings.Trim(text, "/"), ".git")
}

func (c *Config) nameAt(address *url.URL) string {
	forges := c.Forges()
	for _, forge := range forges {
		web, err := url.Parse(forge.WebURL)
		if err != nil || !strings.EqualFold(web.Hostname(), address.Hostname()) {
			continue
		}
		name, _, _ := strings.Cut(strings.Trim(strings.TrimPrefix(address.Path, strings.TrimSuffix(web.Path, "/")+"/"), "/"), "/-/")
		if parts := strings.Split(name, "/"); forge.Instance.Kind != engine.GitLab && len(parts) > 2 {
			name = parts[0] + "/" + parts[1]
		}
		if len(forges) > 1 && strings.Contains(name, "/") {
			return forge.Instance.Host + "/" + name
		}
		return name
	}
	return address.Host + address.Path
}
