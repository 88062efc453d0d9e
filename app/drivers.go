package app

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// drivers makes two Terraform drivers for each repository and environment: one plans and one applies. Plans and applies
// have separate process pools, so that neither waits for the other.
type drivers struct {
	stage.DriverPool
	config *config.Config
	wall   exec.Wall
	pools  slots
}

// slots limit the commands that run at once. A reload keeps them.
type slots map[stage.CredentialKind]*exec.Pool

func newSlots(workers int) slots {
	return slots{stage.ForPlan: exec.NewPool(workers), stage.ForApply: exec.NewPool(workers)}
}

func newDrivers(c *config.Config, wall exec.Wall, pools slots) *drivers {
	d := &drivers{config: c, wall: wall, pools: pools}
	d.Settings, d.Key, d.Hint = d.settings, d.groupKey, " on the machine that plans; install it there, or have the project name another"
	return d
}

// noTerraform is the setting of a server whose environments all run in CI.
const noTerraform = "none"

// For returns a Terraform driver, unless the server has no Terraform.
func (d *drivers) For(repo engine.Repo, env, binary string, kind stage.CredentialKind) (engine.Driver, error) {
	if d.config.Terraform == noTerraform {
		return nil, engine.Tell(fmt.Errorf(`the server has the setting terraform: none; change it, or set "execution": "ci" for %s`, env))
	}
	return d.DriverPool.For(repo, env, binary, kind)
}

// running returns the number of running Terraform processes, for plans and for applies.
func (d *drivers) running() map[string]int {
	out := map[string]int{}
	for kind, pool := range d.pools {
		out[string(kind)] = pool.Running()
	}
	return out
}

// groupKey returns the key that encrypts the journals of group applies: the configured one, or else a generated one.
func (d *drivers) groupKey() (sealed.Key, error) {
	if d.config.GroupKey.IsZero() {
		return sealed.OwnKey(filepath.Join(d.config.StateDir, "groups.key"))
	}
	key, err := sealed.ParseKey(d.config.GroupKey.Value())
	if err != nil {
		return key, fmt.Errorf("groupKey: %w", err)
	}
	return key, nil
}

// lookForGroups logs the interrupted applies of groups. A stored run resumes its own group. groupEnder, or the
// environment's next apply, recovers the others.
func (s *service) lookForGroups(ctx context.Context, d *drivers) error {
	left, err := d.unendedGroups()
	for _, u := range left {
		s.log.WarnContext(ctx, "found an interrupted group apply", "journal", u.Journal)
	}
	return err
}

// unendedGroups returns the interrupted applies of groups, in every repository and environment.
func (d *drivers) unendedGroups() ([]engine.UnendedGroup, error) {
	key, err := d.groupKey()
	if err != nil {
		return nil, err
	}
	return terraform.Unended(d.locksDir(), key)
}

func (d *drivers) locksDir() string { return filepath.Join(d.config.StateDir, "locks") }

func (d *drivers) settings(repo engine.Repo, env, binary string, kind stage.CredentialKind) terraform.Config {
	// A project that names a fork gets it from PATH; any other gets the configured binary.
	named := binary
	if binary == "" || binary == "terraform" || strings.HasPrefix(filepath.Base(d.config.Terraform), binary) {
		binary = d.config.Terraform
	}
	downloads := ""
	if d.config.TerraformDownload {
		downloads = filepath.Join(d.config.StateDir, "terraform")
	}
	return terraform.Config{
		Binary: binary, ProjectBinary: named, StateDir: d.locksDir(),
		Scope: repo.Key() + " " + env, Wall: d.wall, Pool: d.pools[kind], Limits: exec.DefaultLimits(),
		Writable: d.config.WritablePaths, CacheDir: d.cacheDir(repo, env, kind), Mirror: d.config.ProviderMirror,
		PeerCaches: filepath.Dir(d.cacheDir(repo, env, kind)), NoSchemaCache: d.config.NoSchemaCache, PolicyNetwork: d.config.PolicyNetwork,
		AllCaches: filepath.Join(d.config.StateDir, "providers"), CacheLimit: int64(d.config.ProviderCacheMegabytes) * 1e6,
		BinaryDirs: d.config.TerraformDirs, DownloadDir: downloads, DownloadMirror: d.config.TerraformMirror, Private: d.config.PrivatePaths(),
		Env:  exec.NetworkEnv(os.Environ()), //nolint:forbidigo // the same proxy and CA settings as net/http reads
		Path: os.Getenv("PATH"),             //nolint:forbidigo // the same as exec.LookPath reads
	}
}

// cacheDir returns the directory for downloaded providers. Each repository and environment has one for plans and one for
// applies, so that an apply never runs a provider that a pull request's code has downloaded.
func (d *drivers) cacheDir(repo engine.Repo, env string, kind stage.CredentialKind) string {
	return filepath.Join(d.config.StateDir, "providers", dirName(repo.Key()), url.PathEscape(env)+"-"+string(kind))
}
