package credentials

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/config"
)

type setting struct{ key, value string }

// settingsFor gives git the token through a credential helper, because git stores a URL in the
// clone and prints it in errors. It sends ssh addresses to HTTPS.
func settingsFor(m config.ModuleRepository, token string, hasSSHKey bool) (all []setting) {
	web, host := strings.TrimRight(m.WebURL, "/"), m.Repo.Instance.Host
	if u, err := url.Parse(web); err == nil {
		host = strings.ToLower(u.Hostname())
	}
	// The token follows "password=", so that the Terraform driver masks it in logs.
	helper := "!f() { echo username=x-access-token; echo 'password=" + token + "'; }; f"
	for _, name := range slices.Compact([]string{m.Repo.FullName(), strings.ToLower(m.Repo.FullName())}) {
		address := web + "/" + name
		all = append(all, setting{"credential." + address + ".helper", helper}, setting{"credential." + address + ".git.helper", helper})
		if hasSSHKey { // insteadOf matches by prefix: without .git, NAME-other would stop using the SSH key
			name, address = name+".git", address+".git"
		}
		rewrite := "url." + address + ".insteadOf"
		for _, user := range sshUsers(host) {
			all = append(all, setting{rewrite, "ssh://" + user + "@" + host + "/" + name}, setting{rewrite, user + "@" + host + ":" + name})
		}
	}
	return all
}

// sshUsers are those of a host's ssh addresses. On ghe.com, the user is the subdomain.
func sshUsers(host string) []string {
	if subdomain, ok := strings.CutSuffix(host, ".ghe.com"); ok {
		return []string{"git", subdomain}
	}
	return []string{"git"}
}

func hasSSHKey(pairs []string) bool {
	return slices.ContainsFunc(pairs, func(pair string) bool {
		return strings.HasPrefix(pair, "GIT_SSH") || strings.HasPrefix(pair, "SSH_AUTH_SOCK=") || strings.HasSuffix(strings.ToLower(pair), "=core.sshcommand")
	})
}

// withSettings numbers git settings after those that pairs already has.
func withSettings(pairs []string, settings []setting) ([]string, error) {
	const countVar = "GIT_CONFIG_COUNT="
	var out []string
	var count int
	for _, pair := range pairs {
		text, isCount := strings.CutPrefix(pair, countVar)
		if !isCount {
			out = append(out, pair)
			continue
		}
		var err error
		if count, err = strconv.Atoi(text); text != "" && err != nil || count < 0 {
			return nil, errors.New("GIT_CONFIG_COUNT in the credentials is not a number")
		}
	}
	for _, s := range settings {
		out = append(out, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, s.key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, s.value))
		count++
	}
	return append(out, countVar+strconv.Itoa(count)), nil
}
