package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// RunOptions say how the repository's code is run.
type RunOptions struct {
	Isolation      string   `env:"CHANT_ISOLATION" placeholder:"KIND" help:"Sandbox for Terraform: auto, bwrap, landlock, user or none. Default: auto, which never falls back to none."`
	Terraform      string   `env:"CHANT_TERRAFORM" placeholder:"BINARY" help:"Name or path of the terraform or tofu binary. Overrides the project's setting."`
	Writable       []string `env:"CHANT_WRITABLE" placeholder:"DIR" help:"Existing directory outside the checkout that applies may write, such as one with local state. Plans can only read it. May be repeated."`
	ProviderMirror string   `env:"CHANT_PROVIDER_MIRROR" placeholder:"DIR" help:"Install providers only from this filesystem mirror. Default: their registries."`
	PassEnv        []string `env:"CHANT_PASS_ENV" placeholder:"NAME" help:"Environment variables to pass to Terraform, as names or patterns such as AWS_*. Replaces the built-in list; add default to keep it."`

	TerraformDir      []string `env:"CHANT_TERRAFORM_DIRS" placeholder:"DIR" help:"Directory with further terraform and tofu versions, for roots that need one. May be repeated."`
	TerraformDownload bool     `env:"CHANT_TERRAFORM_DOWNLOAD" help:"Download and verify a version that a root needs and that is not installed."`
	TerraformMirror   string   `env:"CHANT_TERRAFORM_MIRROR" placeholder:"URL" help:"Download versions from here instead of the vendors' release sites."`
	NoSchemaCache     bool     `env:"CHANT_NO_SCHEMA_CACHE" help:"Start providers directly, without the proxy that caches their schemas. Plans take longer."`
	PolicyNetwork     bool     `env:"CHANT_POLICY_NETWORK" help:"Let policy checks use the network. They read whole plans, with their secrets."`

	ProviderCacheMegabytes uint32 `default:"8000" env:"CHANT_PROVIDER_CACHE_MEGABYTES" placeholder:"N" help:"Size limit of all cached providers. The least recently used are removed first. 0: no limit."`

	PlanOutput   string        `placeholder:"WHEN" help:"Print the log and text of each plan to standard error: auto, always or never. Default: auto, which prints them in CI."`
	PlanTimeout  time.Duration `placeholder:"DURATION" help:"Interrupt the plan of a root or group after this time, such as 30m. Default: no limit."`
	ApplyTimeout time.Duration `placeholder:"DURATION" help:"Interrupt the apply of a root or group after this time, such as 2h. Default: no limit."`

	planCredentials string // the poller's file, which replaces the process's variables in every plan
}

// check refuses invalid options, before Terraform fails on them with a less helpful message.
func (o RunOptions) check(h *Host) error {
	switch o.Isolation {
	case "", exec.WallAuto, exec.WallBwrap, exec.WallLandlock, exec.WallUser, exec.WallNone:
	default:
		return Misuse("--isolation %q is unknown; use auto, bwrap, landlock, user or none", o.Isolation)
	}
	for _, dir := range o.Writable {
		if err := h.process().isDirectory("--writable", dir); err != nil {
			return err
		}
	}
	for _, dir := range o.TerraformDir {
		if err := h.process().isDirectory("--terraform-dir", dir); err != nil {
			return err
		}
	}
	if o.TerraformMirror != "" && !o.TerraformDownload {
		return Misuse("--terraform-mirror has no effect without --terraform-download")
	}
	if o.ProviderMirror != "" {
		return h.process().isDirectory("--provider-mirror", o.ProviderMirror)
	}
	return nil
}

func (proc process) isDirectory(flag, dir string) error {
	if info, err := os.Stat(proc.path(dir)); err != nil || !info.IsDir() {
		return Misuse("%s %s is not a directory; create it, or omit the flag", flag, proc.path(dir))
	}
	return nil
}

// stage returns the Stage, with its drivers, for one command. Plans and applies work on files exported from the commit,
// never on the checkout itself: what is planned is what was committed, and what the code leaves behind stays out of the
// way.
func (h *Host) stage(ctx context.Context, c *checkout, o RunOptions, defaultEnv string) (*stage.Stage, *drivers, error) {
	if err := checkPassEnv(o.PassEnv); err != nil {
		return nil, nil, err
	}
	for _, w := range h.process().variableWarnings(o.PassEnv) {
		h.out().warnf("%s", w)
	}
	own := h.process().credentials(o.PassEnv)
	if o.planCredentials == "" {
		return h.stageWith(ctx, c, o, defaultEnv, stage.OneSet(own))
	}
	plan, err := h.process().ownCredentials("--plan-credentials", o.planCredentials)
	if err != nil {
		return nil, nil, err
	}
	return h.stageWith(ctx, c, o, defaultEnv, stage.TwoSets(plan, own))
}

func (h *Host) stageWith(ctx context.Context, c *checkout, o RunOptions, defaultEnv string, credentials stage.Credentials) (*stage.Stage, *drivers, error) {
	if err := o.check(h); err != nil {
		return nil, nil, err
	}
	key, err := h.process().compareKey()
	if err != nil {
		return nil, nil, err
	}
	wall, err := sandbox(ctx, o.Isolation)
	if err != nil {
		return nil, nil, err
	}
	if err := exec.CheckShared(wall, o.Writable); err != nil {
		return nil, nil, fmt.Errorf("--writable: %w", err)
	}
	d := &drivers{
		options: o, state: c.state, wall: wall, pool: exec.NewPool(runtime.NumCPU()), env: exec.NetworkEnv(h.Environ), path: h.process().env("PATH"),
	}
	d.Settings, d.Hint = d.settings, "; install it, or name another with --terraform"
	d.Key = func() (sealed.Key, error) { return sealed.OwnKey(filepath.Join(c.state, "groups.key")) }
	for _, dir := range o.Writable {
		d.writable = append(d.writable, h.process().path(dir))
	}
	if o.ProviderMirror != "" {
		d.mirror = h.process().path(o.ProviderMirror)
	}
	for _, dir := range o.TerraformDir {
		d.binaryDirs = append(d.binaryDirs, h.process().path(dir))
	}
	if o.TerraformDownload {
		d.downloads = filepath.Join(c.state, "terraform")
	}
	st := h.newStage()
	st.Drivers, st.Credentials, st.Dir, st.DefaultEnv, st.Fault = d, credentials, filepath.Join(c.state, "runs"), defaultEnv, h.out().fault
	st.CompareKey = func(engine.Repo) []byte { return key }
	st.ShowGroup = func(projectDir, group, text string) { h.out().showGroup(c, projectDir, group, text) }
	return st, d, nil
}

// compareKey returns CHANT_COMPARE_KEY, with which the hidden values of plans are compared. It is empty if that is not
// set, because jobs share no other secret that stays off the ledger.
func (proc process) compareKey() ([]byte, error) {
	const shortest = 32
	key := strings.TrimSpace(proc.env("CHANT_COMPARE_KEY"))
	if key != "" && len(key) < shortest {
		return nil, Misuse("CHANT_COMPARE_KEY has fewer than %d characters; make one with openssl rand -hex 32", shortest)
	}
	return []byte(key), nil
}

// newStage returns a stage that can read and write the ledger, but has no drivers.
func (h *Host) newStage() *stage.Stage {
	return &stage.Stage{Kinds: append(builtin.Kinds(), h.kinds...), Credentials: stage.OneSet(nil), Version: h.Version, Now: h.Now, NewID: uuid.NewString}
}

// sandbox returns the sandbox that --isolation asks for. A CI job gets no weaker one, because it holds the forge's token
// like any other run.
func sandbox(ctx context.Context, want string) (exec.Wall, error) {
	wall, err := exec.DetectWall(ctx, want)
	if err != nil {
		return nil, fmt.Errorf("%w (--isolation, or the variable CHANT_ISOLATION in a generated pipeline)", err)
	}
	return wall, nil
}

// drivers makes one Terraform driver for each environment and binary. All share one process pool.
type drivers struct {
	stage.DriverPool
	options  RunOptions
	state    string
	wall     exec.Wall
	pool     *exec.Pool
	writable []string
	mirror   string
	env      []string
	path     string

	binaryDirs []string
	downloads  string // "" forbids downloads
}

// notIsolated reports whether planned code runs without a sandbox.
func (d *drivers) notIsolated() bool { return d.wall.Name() == exec.WallNone }

func (d *drivers) settings(_ engine.Repo, env, binary string, kind stage.CredentialKind) terraform.Config {
	named := binary
	if binary = cmp.Or(d.options.Terraform, binary, "terraform"); plans.PlannerOf(binary) != named {
		named = "" // the flag overrides the project
	}
	// The state directory belongs to this checkout alone, so Scope need not name the repository.
	return terraform.Config{
		Binary: binary, ProjectBinary: named, StateDir: filepath.Join(d.state, "locks"), Scope: "checkout " + env,
		Wall: d.wall, Pool: d.pool, Limits: exec.DefaultLimits(), Env: d.env, Path: d.path,
		Writable: d.writable, CacheDir: d.cacheDir(env, kind), Mirror: d.mirror,
		PeerCaches: filepath.Dir(d.cacheDir(env, kind)), NoSchemaCache: d.options.NoSchemaCache, PolicyNetwork: d.options.PolicyNetwork,
		AllCaches: filepath.Join(d.state, "providers"), CacheLimit: int64(d.options.ProviderCacheMegabytes) * 1e6,
		BinaryDirs: d.binaryDirs, DownloadDir: d.downloads, DownloadMirror: d.options.TerraformMirror, Private: []string{d.state},
	}
}

// cacheDir returns the directory for downloaded providers. Plans and applies have separate ones, because nobody has
// approved the code of a plan.
func (d *drivers) cacheDir(env string, kind stage.CredentialKind) string {
	return filepath.Join(d.state, "providers", url.PathEscape(env)+"-"+string(kind))
}

// providerVariables are the variables from which common providers and backends read credentials. TF_VAR_* is left out:
// a value that changes a plan belongs in the repository, where it is hashed with the root's other inputs.
func providerVariables() []string {
	return []string{
		"AWS_*", "ARM_*", "AZURE_*", "GOOGLE_*", "GCLOUD_*", "GCP_ENDPOINT_URL", "CLOUDSDK_*", "OCI_*", "ALICLOUD_*",
		"TF_TOKEN_*", "TF_HTTP_*", "PG_CONN_STR", "CONSUL_HTTP_*", "VAULT_*", "KUBE_*", "KUBECONFIG",
		"CLOUDFLARE_*", "DIGITALOCEAN_*", "HCLOUD_*", "FASTLY_*", "DATADOG_*", "DD_*",
	}
}

// jobCredentials are the environment variables that Terraform may see. A process has only one set, so plan jobs and
// apply jobs should be given different ones.
type jobCredentials []string

func handedOn(name string) bool {
	if config.Reserved(name) || name == "CI_JOB_TOKEN" {
		return false
	}
	for _, prefix := range []string{"GITHUB_", "GH_", "GITLAB_", "FORGEJO_", "GITEA_", "RUNNER_", "ACTIONS_RUNTIME_"} {
		if strings.HasPrefix(name, prefix) {
			return false
		}
	}
	return true
}

func matchesAny(patterns []string, name string) bool {
	for _, p := range patterns {
		if ok, err := path.Match(p, name); err == nil && ok {
			return true
		}
	}
	return false
}

// runDir is a fresh directory for the files of one run.
func (c *checkout) runDir() (dir string, remove func(), err error) {
	parent := filepath.Join(c.state, "runs")
	if err := os.MkdirAll(parent, 0o711); err != nil { //nolint:gosec // a directory
		return "", nil, fmt.Errorf("creating the directory of runs: %w", err)
	}
	dir = filepath.Join(parent, rand.Text()[:12])
	if err := os.Mkdir(dir, 0o711); err != nil { //nolint:gosec // a directory
		return "", nil, fmt.Errorf("creating the directory of the run: %w", err)
	}
	return dir, func() {
		if !terraform.UnsettledIn(filepath.Join(dir, "groups")) { // keep a group's state until it is split into its roots'
			_ = git.RemoveWorktree(dir)
		}
	}, nil
}
