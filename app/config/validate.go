package config

import (
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

var (
	repoPattern = regexp.MustCompile(`^(?:[A-Za-z0-9.-]+(?::\d+)?/)?(?:[A-Za-z0-9_.-]+/)+[A-Za-z0-9_.-]+$`)
	envPattern  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	keyPattern  = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

// minToken is the shortest token taken for the pages.
const minToken = 16

// mistakes checks each field, and the fields against each other. Each error starts with its key, and none quotes a
// secret. It must run before Allows is called.
func (c *Config) mistakes() []error {
	v := &validator{}
	v.checkServer(c)
	v.checkRepositories(c)
	v.checkSubmodules(c)
	v.checkModules(c)
	v.checkForges(c)
	v.checkIsolation(c)
	v.checkTerraformVersions(c)
	v.checkCredentials(c)
	v.checkPools(c)
	v.checkRules(c)
	c.Notifications.validate(v)
	v.checkForms(c)
	return v.errs
}

type validator struct{ errs []error }

func (v *validator) check(ok bool, key, format string, args ...any) {
	if !ok {
		v.errs = append(v.errs, fmt.Errorf("%s: %s", key, fmt.Sprintf(format, args...)))
	}
}

func (v *validator) checkServer(c *Config) {
	_, _, err := net.SplitHostPort(c.Listen)
	v.check(err == nil, "listen", "want host:port or :port, such as 127.0.0.1:8080")
	v.check(isWebURL(c.ExternalURL), "externalUrl", "set the http or https address this server is reached at, without a query")
	v.check(!strings.HasSuffix(c.ExternalURL, "/"), "externalUrl", "remove the trailing slash")
	v.check(filepath.IsAbs(c.StateDir), "stateDir", "want an absolute path")
	v.checkDatabase(c)
	v.checkRunLimits(c)
	v.check(c.Workers > 0, "workers", "want at least 1")
	v.check(c.Terraform != "", "terraform", "name the binary, terraform or tofu")
	v.check(c.Deliveries.Retention.Std() >= minRetention, "deliveries.retention",
		"want at least %s: a forge can redeliver a webhook for a week, and duplicates must be detected", minRetention)
	v.check(c.SweepInterval.Std() >= 10*time.Second, "sweepInterval", "want at least 10s")
	v.check(new(slog.Level).UnmarshalText([]byte(c.LogLevel)) == nil, "logLevel", "want debug, info, warn or error")
	token := len(c.Pages.Token.Value())
	v.check(token == 0 || token >= minToken, "pages.token", "want at least %d characters", minToken)
	reporting := len(c.Reports.Token.Value())
	v.check(reporting == 0 || reporting >= minToken, "reports.token", "want at least %d characters", minToken)
}

// checkDatabase never quotes the URL: it may hold a password all the same.
func (v *validator) checkDatabase(c *Config) {
	if !c.onPostgres() {
		v.check(c.Database == "" || filepath.IsAbs(c.Database), "database", "want an absolute path, or a postgres:// URL")
		v.check(c.DBPassword.IsZero(), "databasePassword", "is for a database at a postgres:// URL only")
		return
	}
	u, err := url.Parse(c.Database)
	if err != nil || u.Scheme != "postgres" && u.Scheme != "postgresql" || len(u.Path) < 2 {
		v.check(false, "database", "want a path, or a URL such as postgres://chant@db.example.com/chant")
		return
	}
	_, inURL := u.User.Password()
	v.check(!inURL && !u.Query().Has("password"), "database", "leave the password out of the URL, and give it as databasePassword (CHANT_DATABASE_PASSWORD)")
	v.check(c.DBPassword.IsZero() || u.User.Username() != "", "database", "add the user name for databasePassword, as in postgres://chant@db.example.com/chant")
}

func (v *validator) checkRepositories(c *Config) {
	v.check(len(c.Repositories) > 0, "repositories", "list the repositories to serve, as owner/name; there is no default")
	c.allowed = make(map[string]bool, len(c.Repositories))
	for i, repo := range c.Repositories {
		key := fmt.Sprintf("repositories[%d]", i)
		if !ownerPattern.MatchString(repo) {
			hint := ""
			if IsPattern(repo) {
				hint = "; only the name may have a *, as in acme/*"
			}
			v.check(false, key, "want owner/name or host/owner/name, not %q%s", repo, hint)
			continue
		}
		if _, err := c.Named(repo); err != nil {
			v.check(false, key, "%v", err)
			continue
		}
		folded := foldRepo(c.qualified(repo))
		_, twice := c.allowed[folded]
		v.check(!twice, key, "%q is listed twice", repo)
		c.allowed[folded] = !IsPattern(repo)
	}
	c.nameMatches()
	v.check(envPattern.MatchString(c.DefaultEnv), "defaultEnv", "want letters, digits, dots, dashes and underscores")
}

func (v *validator) checkIsolation(c *Config) {
	kinds := []string{"auto", "bwrap", "landlock", "user", "none"}
	v.check(slices.Contains(kinds, c.Isolation), "isolation", "want one of %s", strings.Join(kinds, ", "))
	for i, path := range c.WritablePaths {
		key := fmt.Sprintf("writablePaths[%d]", i)
		v.check(filepath.IsAbs(path), key, "want an absolute path")
		v.check(!overlaps(path, c.StateDir), key, "%s and the state directory overlap: repository code could write the server's state", path)
		v.check(c.onPostgres() || !overlaps(path, c.databasePath()), key, "%s contains the database", path)
		v.check(c.ProviderMirror == "" || !overlaps(path, c.ProviderMirror), key, "%s and providerMirror overlap: repository code could replace the providers", path)
	}
	v.check(c.ProviderMirror == "" || filepath.IsAbs(c.ProviderMirror), "providerMirror", "want an absolute path")
	v.check(c.ProviderMirror == "" || !overlaps(c.ProviderMirror, c.StateDir), "providerMirror", "%s and the state directory overlap: repository code could read the server's state", c.ProviderMirror)
}

func (v *validator) checkCredentials(c *Config) {
	seen := map[string]bool{}
	for i, set := range c.Credentials {
		key := fmt.Sprintf("credentials[%d]", i)
		folded := foldRepo(c.qualified(set.Repository))
		v.check(!IsPattern(set.Repository), key+".repository", "a pattern gets no credentials; write an entry for each repository")
		v.check(c.allowed[folded] || IsPattern(set.Repository), key+".repository", "%q is not among repositories", set.Repository)
		v.check(envPattern.MatchString(set.Env), key+".env", "%q is not an environment's name; copy it from x-bot.envs or defaultEnv: at most 63 letters, digits, dots, dashes and underscores, starting with a letter or digit", set.Env)
		v.check(!seen[folded+"\n"+set.Env+"\n"+set.Name], key, "%s has two entries for %s", set.Repository, set.Env)
		seen[folded+"\n"+set.Env+"\n"+set.Name] = true
		v.checkRoots(c, key, set)
		v.checkApart(c, key, set)
		set.Plan.validate(v, key+".plan")
		set.Apply.validate(v, key+".apply")
		v.check(set.Plan.File == "" || set.Plan.File != set.Apply.File, key, "plan and apply use one file: pull request code would get the apply credentials")
		v.check(len(set.Plan.Command) == 0 || !slices.Equal(set.Plan.Command, set.Apply.Command), key, "plan and apply use one command: pull request code would get the apply credentials")
	}
}

func (s CredentialsSet) validate(v *validator, key string) {
	s.validateRoles(v, key)
	sources := 0
	for _, given := range []bool{s.File != "", len(s.Command) > 0, len(s.Env) > 0} {
		if given {
			sources++
		}
	}
	v.check(sources <= 1, key, "give one of file, command and env")
	v.check(s.File == "" || filepath.IsAbs(s.File), key+".file", "want an absolute path")
	for name := range s.Env {
		v.check(keyPattern.MatchString(name) && !Reserved(name), key+".env", "%q is not an allowed variable name", name)
	}
}

// gitAccess matches the variables that give git access to private modules.
var gitAccess = regexp.MustCompile(`^GIT_(CONFIG_(COUNT|KEY_\d+|VALUE_\d+|GLOBAL)|SSH|SSH_COMMAND|SSH_VARIANT|ASKPASS|SSL_(CAINFO|CAPATH|CERT|KEY)|USER|USERNAME|PASSWORD|TOKEN)$`)

// Reserved reports whether a variable controls chant or its tools, rather than a provider. Such a variable is never
// passed on, wherever it comes from.
func Reserved(name string) bool {
	if gitAccess.MatchString(name) {
		return false
	}
	upper := strings.ToUpper(name)
	if slices.Contains([]string{"PATH", "HOME", "TMPDIR", "TF_REATTACH_PROVIDERS", "TF_CLI_CONFIG_FILE", "TF_DATA_DIR", "TF_WORKSPACE", "TF_PLUGIN_CACHE_DIR"}, upper) {
		return true
	}
	for _, prefix := range []string{"TF_CLI_ARGS", "LD_", "DYLD_", "CHANT_", "GIT_"} {
		if strings.HasPrefix(upper, prefix) {
			return true
		}
	}
	return false
}

func isWebURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.RawQuery == "" && u.Fragment == "" && u.User == nil
}

func hostOf(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Host)
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// overlaps tells whether one path is the other or inside it.
func overlaps(a, b string) bool {
	inside := func(path, dir string) bool {
		rel, err := filepath.Rel(dir, path)
		return err == nil && rel != ".." && !strings.HasPrefix(rel, "../")
	}
	return inside(a, b) || inside(b, a)
}
