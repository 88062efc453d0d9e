// Package config is the server's configuration: one documented struct, filled
// from a file, then the environment, then flags, and checked as a whole. It
// reads the files its secrets refer to and nothing else, and never prints a
// secret.
package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine"
)

// Config has all settings of the server, under their keys in chant.yaml. A setting that is a string, a number or a list
// of strings can also come from an environment variable; see Fields.
type Config struct {
	Listen         string          `yaml:"listen" help:"Address to serve HTTP on."`
	ExternalURL    string          `yaml:"externalUrl" help:"Public URL of this server, without a trailing slash. Required, here or on the setup page. Notes and statuses link to it."`
	StateDir       string          `yaml:"stateDir" help:"Directory for the database, clones, worktrees and plans. Nothing else may write there. If the default is not writable, chant uses ~/.local/state/chant."`
	Database       string          `yaml:"database" help:"Path of an SQLite database, or the postgres:// URL of a PostgreSQL database, without its password. Empty: chant.db in the state directory."`
	DBPassword     Secret          `yaml:"databasePassword" help:"Password of the PostgreSQL database's user."`
	Repositories   []string        `yaml:"repositories" selects:"repositories" help:"Repositories served, as owner/name, host/owner/name, or a pattern such as acme/*. Required, here or on the setup page. Webhooks of other repositories are ignored."`
	DefaultEnv     string          `yaml:"defaultEnv" help:"Environment of a repository that declares none."`
	GitHub         Forge           `yaml:"github" help:"The connection to GitHub."`
	GitLab         Forge           `yaml:"gitlab" help:"The connection to GitLab."`
	Forgejo        Forge           `yaml:"forgejo" help:"The connection to Forgejo or Gitea."`
	OtherForges    OtherForges     `yaml:"otherForges" help:"Additional forge instances."`
	Credentials    []Credentials   `yaml:"credentials" help:"Credentials for plans and applies, per repository and environment. Default: none."`
	Isolation      string          `yaml:"isolation" help:"Sandbox for repository code: auto, bwrap, landlock, user or none. auto uses the first available sandbox and never falls back to none."`
	WritablePaths  []string        `yaml:"writablePaths" selects:"directories" help:"Absolute paths outside the worktree that applies may write, such as a local state directory. Plans can only read them. Never the state directory."`
	ProviderMirror string          `yaml:"providerMirror" selects:"directories" help:"Absolute path of a Terraform filesystem mirror, used as the only source of providers. Empty: their registries."`
	GroupKey       Secret          `yaml:"groupKey" help:"Key of 64 hexadecimal digits that encrypts the recovery journal of group applies. Empty: generated in the state directory."`
	Workers        int             `yaml:"workers" help:"Number of Terraform commands that plan at once, and separately that apply. Pull requests take turns, and a merge never waits for other work."`
	Terraform      string          `yaml:"terraform" help:"terraform or tofu: a name on PATH or an absolute path. none if every environment runs in CI. By default, tofu is used if terraform is not on PATH."`
	Deliveries     Deliveries      `yaml:"deliveries" help:"Storage of webhook deliveries."`
	Pages          Pages           `yaml:"pages" help:"The web interface."`
	Reports        Reports         `yaml:"reports" help:"Progress reports from external runs, such as CI jobs."`
	SweepInterval  Duration        `yaml:"sweepInterval" help:"How often chant looks for changes whose webhook was lost."`
	LogLevel       string          `yaml:"logLevel" help:"debug, info, warn or error."`
	allowed        map[string]bool // the names in Repositories, normalised by foldRepo

	SubmoduleRepositories []string `yaml:"submoduleRepositories" selects:"repositories" help:"Repositories that submodules and LFS content are fetched from with the forge token. List served ones too. Any pull request of a repository named in repositories can read them."`
	ModuleRepositories    []string `yaml:"moduleRepositories" selects:"repositories" help:"Private repositories that modules are fetched from with a read-only token of the GitHub App. Any pull request of a repository named in repositories can read them."`

	TerraformDirs     []string `yaml:"terraformDirs" selects:"directories" help:"Absolute paths of directories with further terraform and tofu versions, for roots that need one."`
	TerraformDownload bool     `yaml:"terraformDownload" help:"Download and verify a version that a root needs and that is not installed."`
	TerraformMirror   string   `yaml:"terraformMirror" help:"URL to download versions from. Empty: the vendors' release sites."`
	NoSchemaCache     bool     `yaml:"noSchemaCache" help:"Start providers directly, without the proxy that caches their schemas. Plans take longer."`
	NoPlanReuse       bool     `yaml:"noPlanReuse" help:"Read the cloud in full for every plan of a pull request, and reuse no plan."`
	PolicyNetwork     bool     `yaml:"policyNetwork" help:"Let policy checks use the network. They read whole plans, with their secrets."`

	ProviderCacheMegabytes int `yaml:"providerCacheMegabytes" help:"Size limit of all cached providers. The least recently used are removed first. 0: no limit."`

	Logs     Logs     `yaml:"logs" help:"Stored output of plans and applies."`
	Timeouts Timeouts `yaml:"timeouts" help:"Time limits of plans and applies."`
	Drift    Drift    `yaml:"drift" help:"Scheduled drift checks."`

	Notifications Notifications `yaml:"notifications" help:"Where to send applies, failures, waiting approvals and drift."`

	SetupKey Secret `yaml:"setupKey" help:"Key of 64 hexadecimal digits that encrypts the settings saved by the setup page, and the OIDC signing keys. Replicas must share it. Empty: generated as setup.key in the state directory."`

	Pools []Pool `yaml:"pools" help:"Pools of workers for some repositories and environments. The first entry that matches counts. All others are in the pool named default."`
	Pool  string `yaml:"pool" help:"The pool whose jobs this process runs. It then serves no webhooks or pages. none: only webhooks and pages. Empty: those, and the default pool."`

	Rules []Rule `yaml:"rules" help:"Requirements that hold beside those of each repository, and that it cannot change. Every entry that matches counts."`

	pinned []string // repositories that match only a pattern, but are named in credentials, pools or rules

	privateFiles []string
	setupKeyFile string
	stored       []string // keys of the settings that come from the setup page
	storedSum    [32]byte
	notes        []string
	file         string
	shape        shape
}

// Credentials are the two sets of one repository and environment. A plan runs
// code of a pull request: its set should only be able to read.
type Credentials struct {
	Repository string         `yaml:"repository" selects:"repositories" help:"Name of one served repository, not a pattern."`
	Env        string         `yaml:"env" selects:"envs" help:"Environment."`
	Plan       CredentialsSet `yaml:"plan" help:"For plans, which run unapproved code."`
	Apply      CredentialsSet `yaml:"apply" help:"For applying an approved plan only."`

	Name   string   `yaml:"name" help:"Name of an entry with roots, in tokens and grants."`
	Roots  []string `yaml:"roots" selects:"roots,first" help:"Names or globs of the roots that get this entry. Empty: the roots that no other entry selects."`
	Owners []string `yaml:"owners" help:"People and teams who let a new, renamed or moved root use this entry. Required with roots."`
}

// CredentialsSet is a source of KEY=VALUE pairs. It has at most one of these: a file with one pair a line, a command
// that prints such lines and runs for each use, or the pairs themselves.
type CredentialsSet struct {
	File    string            `yaml:"file" help:"Absolute path of a .env file."`
	Command []string          `yaml:"command" help:"Command that prints KEY=VALUE lines, such as short-lived credentials."`
	Env     map[string]Secret `yaml:"env" help:"Variables, by name."`

	AWSRole              string `yaml:"awsRole" help:"ARN of an AWS role that trusts this server's tokens."`
	GoogleProvider       string `yaml:"googleProvider" help:"Workload identity provider that trusts this server, as projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME."`
	GoogleServiceAccount string `yaml:"googleServiceAccount" help:"Email address of a service account to impersonate through googleProvider. Empty: direct access."`
	AzureTenant          string `yaml:"azureTenant" help:"Tenant ID of azureClient."`
	AzureClient          string `yaml:"azureClient" help:"Client ID of an Azure identity with a federated credential for this server."`
	VaultRole            string `yaml:"vaultRole" help:"Role of Vault's JWT auth method, as ROLE or MOUNT/ROLE. The set also needs VAULT_ADDR."`
}

// Deliveries configures how webhook deliveries are stored.
type Deliveries struct {
	Retention Duration `yaml:"retention" help:"How long deliveries are stored. Duplicates are detected during that time."`
}

// Pages configures the web pages.
type Pages struct {
	Token Secret `yaml:"token" help:"Operator's token for all pages, the JSON API and the metrics. Empty: generated as pages.token in the state directory, unless users sign in with a forge, or both listen and externalUrl are loopback addresses."`
}

// Reports configures the progress reports that runs on other machines, such as CI jobs, send to the server.
type Reports struct {
	Token Secret `yaml:"token" help:"Token that external runs send, from CHANT_REPORT_TOKEN. Reports are only displayed. Empty: reports are disabled."`
}

// minRetention is the shortest time to keep deliveries. It is longer than any forge redelivers a webhook, which GitHub
// Enterprise Server does for 7 days.
const minRetention = 8 * 24 * time.Hour

// Default is the configuration of an empty file.
func Default() Config {
	return Config{
		Listen:        "127.0.0.1:8080",
		StateDir:      "/var/lib/chant",
		DefaultEnv:    "prod",
		GitHub:        Forge{WebURL: "https://github.com"},
		GitLab:        Forge{WebURL: "https://gitlab.com"},
		Isolation:     "auto",
		Workers:       2,
		Terraform:     "terraform",
		Deliveries:    Deliveries{Retention: Duration(30 * 24 * time.Hour)},
		SweepInterval: Duration(5 * time.Minute),
		LogLevel:      "info",
		Logs:          Logs{MaxBytes: 4 << 20, Retention: Duration(30 * 24 * time.Hour)},
		Timeouts:      Timeouts{Plan: Duration(2 * time.Hour)},

		ProviderCacheMegabytes: 8000,
	}
}

// Level is logLevel for a logger.
func (c *Config) Level() (level slog.Level) {
	_ = level.UnmarshalText([]byte(c.LogLevel)) // Load has checked it
	return level
}

// DataSource is where the database is: the path of an SQLite database, or the URL
// of a PostgreSQL database with its password, which is not to be printed.
func (c *Config) DataSource() string {
	if !c.onPostgres() {
		return c.databasePath()
	}
	u, err := url.Parse(c.Database)
	if err != nil || c.DBPassword.IsZero() { // validation reports an invalid URL
		return c.Database
	}
	u.User = url.UserPassword(u.User.Username(), string(c.DBPassword.Value()))
	return u.String()
}

// DataSourceAt is like DataSource for a database that is not in a configuration file. It takes the password from
// environ. If that refers to a file, the path is relative to dir.
func DataSourceAt(database, dir string, environ []string) (string, error) {
	c := &Config{Database: database}
	env, name := variables(environ), envName("databasePassword")
	if text := env[name]; text != "" {
		c.DBPassword = Secret{text: text}
		if err := c.DBPassword.resolve(dir, env); err != nil {
			return "", fmt.Errorf("environment variable %s cannot be read: %w", name, err)
		}
	}
	v := &validator{}
	v.checkDatabase(c)
	return c.DataSource(), errors.Join(v.errs...)
}

func (c *Config) onPostgres() bool { return strings.Contains(c.Database, "://") }

// databasePath is where an SQLite database is.
func (c *Config) databasePath() string {
	if c.Database != "" {
		return c.Database
	}
	return filepath.Join(c.StateDir, "chant.db")
}

// Allows reports whether the settings name a repository or have a pattern that matches it. It goes only by the name in r,
// so a caller that knows an earlier name must ask with that too.
func (c *Config) Allows(r engine.Repo) bool {
	return c.Names(r) || c.OnlyMatches(r)
}

// MiscasedEnv returns the env of a credentials entry that was probably meant for an environment
// which has none, or "". Such an entry is not used: Prod and prod may be two environments.
func (c *Config) MiscasedEnv(r engine.Repo, env string) (written string) {
	for _, set := range c.Credentials {
		if strings.EqualFold(set.Env, env) && foldRepo(c.qualified(set.Repository)) == foldRepo(r.Instance.Host+"/"+r.FullName()) {
			if set.Env == env {
				return ""
			}
			written = set.Env
		}
	}
	return written
}

// qualified returns a repository's name as host/owner/name, or "" if the name is invalid.
func (c *Config) qualified(name string) string {
	repo, err := c.Named(name)
	if err != nil {
		return ""
	}
	return repo.Instance.Host + "/" + repo.FullName()
}

// foldRepo makes names that mean the same repository equal.
func foldRepo(qualified string) string { return strings.ToLower(qualified) }

// Duration is a time.Duration written like "5m" or "720h".
type Duration time.Duration

// Std converts the duration to a time.Duration.
func (d Duration) Std() time.Duration { return time.Duration(d) }

// String is "5m" and not "5m0s", as people write it.
func (d Duration) String() string {
	text := time.Duration(d).String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// MarshalText writes what UnmarshalText reads.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads a duration as time.ParseDuration does.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil {
		return errors.New("want a duration with its unit, such as 30s, 5m or 720h")
	}
	*d = Duration(parsed)
	return nil
}

// UnmarshalYAML reads one text, and says in which line it could not.
func (d *Duration) UnmarshalYAML(node *yaml.Node) error {
	if err := d.UnmarshalText([]byte(node.Value)); err != nil {
		return mistake(node, err.Error())
	}
	return nil
}
