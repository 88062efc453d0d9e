package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/engine/selectors"
)

// preflight checks what the server cannot work without: programs, a sandbox, the files that its settings name, and the
// forge's settings. Otherwise each lack would show only on pull requests. The error names everything that is missing.
func preflight(ctx context.Context, c *config.Config, through via) (exec.Wall, connections, error) {
	wall, wallErr := exec.DetectWall(ctx, c.Isolation)
	var forges connections
	var forgeErr error
	if through != nil { // nil before setup, when there is no forge yet
		forges, forgeErr = connect(c, through)
	}
	errs := []error{under("git", git.Check(ctx)), under("isolation", wallErr), forgeErr, prerequisites(c)}
	if wallErr == nil {
		errs = append(errs, tryPolicies(ctx, c, wall))
	}
	if wallErr == nil && c.Pool != pools.None {
		errs = append(errs, under("writablePaths", exec.CheckShared(wall, c.WritablePaths)))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, nil, &config.Invalid{What: "startup checks failed", Err: err}
	}
	return wall, forges, nil
}

// prerequisites checks the programs and files that can disappear while the server runs. It runs no program.
func prerequisites(c *config.Config) error {
	if c.Pool == pools.None { // it runs no repository code
		return nil
	}
	var errs []error
	if _, _, err := terraform.Find(c.Terraform); err != nil && c.Terraform != noTerraform {
		errs = append(errs, fmt.Errorf("terraform: %w; install it, or set this to the name or path of a terraform or tofu, or to none if every environment has execution: ci", err))
	}
	for _, dir := range selectors.Items(selectors.Entries(c), selectors.Directories) {
		errs = append(errs, under(dir.Key, isDirectory(dir.Text)))
	}
	for i, set := range c.Credentials {
		if !c.Uses(set) {
			continue
		}
		errs = append(errs,
			under(fmt.Sprintf("credentials[%d].plan", i), available(set.Plan, stage.ForPlan)),
			under(fmt.Sprintf("credentials[%d].apply", i), available(set.Apply, stage.ForApply)))
	}
	return errors.Join(errs...)
}

func isDirectory(path string) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return fmt.Errorf("%s is not a directory; create it or remove the setting", path)
	}
	return nil
}

// available returns why a set of credentials cannot be loaded, or nil. It looks a command up but does not run it, because
// that may create a token.
func available(set config.CredentialsSet, kind stage.CredentialKind) error {
	if len(set.Command) > 0 {
		if _, err := osexec.LookPath(set.Command[0]); err != nil {
			return fmt.Errorf("the command %s cannot be found; install it, or give its path", set.Command[0])
		}
		return nil
	}
	own, err := storedPairs(set)
	if err == nil {
		_, err = credentials.WithRoles(set, kind, own, "")
	}
	return err
}

// under puts the key of a setting before what is wrong there.
func under(key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", key, err)
}
