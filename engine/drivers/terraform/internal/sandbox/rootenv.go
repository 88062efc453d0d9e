package sandbox

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// Lookup returns the current value of a variable.
func (e *Environment) Lookup(name string) (value string, set bool) {
	for _, pair := range slices.Backward(e.Pairs) {
		if value, set = strings.CutPrefix(pair, name+"="); set {
			return value, true
		}
	}
	return "", false
}

// skipChildToken is set by default with a Vault role, so a root may override it.
const skipChildToken = "TERRAFORM_VAULT_SKIP_CHILD_TOKEN"

// addRootEnv adds the root's own variables. They come from the repository, so unlike credentials they
// make no file readable.
func (e *Environment) addRootEnv() error {
	root := e.root
	for _, name := range slices.Sorted(maps.Keys(root.EnvVars)) {
		pair := name + "=" + root.EnvVars[name]
		other, set := e.Lookup(name)
		conflicts := set && other != root.EnvVars[name] && name != skipChildToken
		if conflicts || CheckPairs([]string{pair}) != nil {
			return engine.Tell(fmt.Errorf(`%s:%d: root %s sets %s in "envVars", and the credentials or chant set it too; remove one of them`, root.File, root.Line, root.Name, name))
		}
		e.Pairs = append(e.Pairs, pair)
	}
	return nil
}

// profileRoles is the credential that maps named AWS profiles to roles.
const profileRoles = "AWS_PROFILE_ROLES"

var profileRole = regexp.MustCompile(`^([\w.@+-]+)(?:=(arn:[\w-]+:iam::\d+:role/[\w+=.@/-]+))?$`)

// identityKeys override a named profile in older versions of Terraform and of the AWS provider.
var identityKeys = []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"}

// writeProfiles moves the AWS identity to ~/.aws/config if the credentials list profiles.
func (e *Environment) writeProfiles() error {
	text, err := awsConfig(func(name string) string { value, _ := e.Lookup(name); return value })
	if err != nil {
		return engine.Tell(fmt.Errorf("root %s: %s: %w", e.root.Name, profileRoles, err))
	}
	if text == "" {
		return nil
	}
	e.Pairs = slices.DeleteFunc(e.Pairs, func(pair string) bool {
		key, _, _ := strings.Cut(pair, "=")
		return slices.Contains(identityKeys, key)
	})
	return errors.Join(e.private.Mkdir("home/.aws", 0o700), e.private.WriteFile("home/.aws/config", []byte(text), 0o600))
}

// awsConfig gives each profile the identity of the credentials, which assumes the profile's role if it has one.
func awsConfig(env func(name string) string) (string, error) {
	entries := strings.Fields(strings.ReplaceAll(env(profileRoles), ",", " "))
	if len(entries) == 0 {
		return "", nil
	}
	identity := ""
	source := "source_profile = default\n"
	switch {
	case env("AWS_CONFIG_FILE") != "":
		return "", errors.New("AWS_CONFIG_FILE is set too; remove one of them")
	case env("AWS_ACCESS_KEY_ID") != "":
		identity = fmt.Sprintf("aws_access_key_id = %s\naws_secret_access_key = %s\n", env("AWS_ACCESS_KEY_ID"), env("AWS_SECRET_ACCESS_KEY"))
		if token := env("AWS_SESSION_TOKEN"); token != "" {
			identity += "aws_session_token = " + token + "\n"
		}
	case env("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		identity = fmt.Sprintf("role_arn = %s\nweb_identity_token_file = %s\n", env("AWS_ROLE_ARN"), env("AWS_WEB_IDENTITY_TOKEN_FILE"))
	case env("AWS_CONTAINER_CREDENTIALS_FULL_URI")+env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
		source = "credential_source = EcsContainer\n"
	default:
		return "", errors.New("the credentials have no AWS identity for the profiles; add access keys or a role")
	}
	session := ""
	if name := env("AWS_ROLE_SESSION_NAME"); name != "" {
		session = "role_session_name = " + name + "\n"
	}
	sections := []string{"[default]\n" + identity}
	seen := map[string]bool{"default": true}
	for i, entry := range entries {
		m := profileRole.FindStringSubmatch(entry)
		if m == nil || seen[m[1]] {
			return "", fmt.Errorf("item %d is not valid, is default, or repeats a profile; write NAME or NAME=ROLE_ARN, separated by commas", i+1)
		}
		settings := identity
		seen[m[1]] = true
		if m[2] != "" {
			settings = "role_arn = " + m[2] + "\n" + source + session
		}
		sections = append(sections, "[profile "+m[1]+"]\n"+settings)
	}
	return strings.Join(sections, "\n"), nil
}
