package config

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// DefaultEntry is what tokens call the credentials entry without roots.
const DefaultEntry = "default"

var (
	entryPattern          = regexp.MustCompile(`^[a-z][a-z0-9-]{0,31}$`)
	awsRolePattern        = regexp.MustCompile(`^arn:aws[a-z-]*:iam::\d{12}:role/\S+$`)
	googleProviderPattern = regexp.MustCompile(`^projects/\d+/locations/[\w-]+/workloadIdentityPools/[\w-]+/providers/[\w-]+$`)
	accountPattern        = regexp.MustCompile(`^[\w.-]+@[\w.-]+$`)
	guidPattern           = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
	vaultRolePattern      = regexp.MustCompile(`^\w[\w.-]*(/\w[\w.-]*)*$`)
)

// EntriesOf returns every credentials entry of a repository and environment.
func (c *Config) EntriesOf(r engine.Repo, env string) []Credentials {
	return slices.DeleteFunc(slices.Clone(c.Credentials), func(e Credentials) bool {
		return e.Env != env || foldRepo(c.qualified(e.Repository)) != foldRepo(r.Instance.Host+"/"+r.FullName())
	})
}

// HasRoles reports whether any run logs in with the server's tokens.
func (c *Config) HasRoles() bool {
	return slices.ContainsFunc(c.Credentials, func(e Credentials) bool { return e.Plan.HasRole() || e.Apply.HasRole() })
}

// HasRole reports whether the set logs in with the server's tokens.
func (s CredentialsSet) HasRole() bool {
	return s.AWSRole+s.GoogleProvider+s.AzureClient+s.VaultRole != ""
}

func (v *validator) checkRoots(c *Config, key string, e Credentials) {
	if e.Name == "" && len(e.Roots)+len(e.Owners) == 0 {
		return
	}
	v.check(entryPattern.MatchString(e.Name) && e.Name != DefaultEntry, key+".name", "an entry for some roots needs a name other than default: at most 32 lower-case letters, digits and dashes, starting with a letter")
	v.check(len(e.Roots) > 0 && !slices.Contains(e.Roots, ""), key+".roots", "list the names or globs of its roots, or remove name and owners")
	v.check(!strings.ContainsAny(strings.Join(e.Roots, ""), "[{!,"), key+".roots", "a glob has only * and ?; write each as an item of the list")
	v.check(len(e.Owners) > 0, key+".owners", "list the people or teams who let further roots use this entry")
	repo, err := c.Named(e.Repository)
	for _, owner := range e.Owners {
		_, person := repo.Instance.Login(owner)
		_, _, team := repo.Instance.Team(owner)
		v.check(err != nil || person || team, key+".owners", "write %q as %s or %s", owner, repo.Instance.Principal("login"), repo.Instance.Principal("@org/team"))
	}
}

func (s CredentialsSet) validateRoles(v *validator, key string) {
	field := func(name, value string, required bool, pattern *regexp.Regexp, want string) {
		v.check(value == "" && !required || pattern.MatchString(value), key+"."+name, "want %s", want)
	}
	field("awsRole", s.AWSRole, false, awsRolePattern, "a role's ARN, such as arn:aws:iam::123456789012:role/NAME")
	field("googleProvider", s.GoogleProvider, s.GoogleServiceAccount != "", googleProviderPattern, "projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME")
	field("googleServiceAccount", s.GoogleServiceAccount, false, accountPattern, "a service account's email address")
	field("azureTenant", s.AzureTenant, s.AzureClient != "", guidPattern, "the tenant's ID, a GUID")
	field("azureClient", s.AzureClient, s.AzureTenant != "", guidPattern, "the client ID, a GUID")
	field("vaultRole", s.VaultRole, false, vaultRolePattern, "ROLE or MOUNT/ROLE")
}

// sharesRole reports whether two sets log in with the same cloud role. It ignores googleProvider, whose permissions can
// depend on whether the token is for a plan or an apply.
func (s CredentialsSet) sharesRole(other CredentialsSet) bool {
	same := func(a, b string) bool { return a != "" && a == b }
	return same(s.AWSRole, other.AWSRole) || same(s.GoogleServiceAccount, other.GoogleServiceAccount) || same(s.AzureClient, other.AzureClient) || same(s.VaultRole, other.VaultRole)
}

// checkApart refuses a plan role or file that any entry also uses to apply. For compatibility,
// entries of the same name in different environments or repositories may share a file.
func (v *validator) checkApart(c *Config, key string, e Credentials) {
	for _, other := range c.Credentials {
		oneFile := e.Name != other.Name && e.Plan.File != "" && e.Plan.File == other.Apply.File
		v.check(!oneFile && !e.Plan.sharesRole(other.Apply), key, "plans of %s in %s and applies of %s in %s use one role or file: pull request code would get the apply permissions; give plans their own",
			e.Repository, e.Env, other.Repository, other.Env)
	}
}
