package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
)

// ReleaseOptions are those of `chant components release`.
type ReleaseOptions struct {
	Env       string `arg:"" help:"Environment the component was deployed to."`
	Component string `required:"" placeholder:"NAME" help:"Component that was deployed."`
	Digest    string `required:"" placeholder:"DIGEST" help:"Digest of the published artifact, as its registry gives it."`
	GitSHA    string `name:"git-sha" placeholder:"REF" help:"Commit the artifact was built from. Default: HEAD."`
	RunID     string `name:"run-id" placeholder:"ID" help:"ID of the deploying run. Default: the CI job's, or else a new one."`
	Actor     string `placeholder:"WHO" help:"Account that deployed it, such as github:alice. Default: the job's actor, or else USER."`
	Project   string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	JSON      bool   `name:"json" help:"Print the record as JSON."`
}

// Release appends to the ledger that an artifact of a component was deployed.
func Release(ctx context.Context, h *Host, o ReleaseOptions) error {
	c, t, err := h.openReleases(ctx, o.Env, o.Project)
	if err != nil {
		return err
	}
	if err := c.declares(ctx, t.projectName, o.Component); err != nil {
		return err
	}
	r, err := h.releaseOf(ctx, c, o)
	if err != nil {
		return err
	}
	if err := recording.AddRelease(ctx, h.newStage(), c.client, t.projectName, &r); err != nil {
		return err
	}
	if o.JSON {
		return h.out().compact(r)
	}
	h.out().sayf("recorded: %s %s in %s, built from %s, run %s by %s", r.Component, r.Digest, r.Env, r.GitSHA, r.RunID, r.Actor)
	return nil
}

// openReleases opens the checkout and finds the environment. If the repository declares environments, env must be one
// of them.
func (h *Host) openReleases(ctx context.Context, env, projectName string) (*checkout, target, error) {
	c, err := h.open(ctx, "")
	if err != nil {
		return nil, target{}, err
	}
	head, err := c.resolve(ctx, "HEAD")
	if err != nil {
		return nil, target{}, err
	}
	t, err := h.deployTarget(ctx, c, DeployOptions{Env: env, Project: projectName}, head)
	return c, t, err
}

// declares refuses a component that the commit checked out does not declare: a misspelt
// name would be a release that nobody finds.
func (c *checkout) declares(ctx context.Context, projectName, component string) error {
	head, err := c.resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return err
	}
	defer remove()
	files, err := c.client.Checkout(ctx, head, filepath.Join(dir, "tree"))
	if err != nil {
		return err
	}
	for _, p := range files.Workspace.Projects {
		for _, declared := range p.Components {
			if p.ProjectName == projectName && declared.Name == component {
				return nil
			}
		}
	}
	return fmt.Errorf("component %q is not declared in this checkout; correct --component", component)
}

// releaseOf builds a release record from the options, and fills in the defaults.
func (h *Host) releaseOf(ctx context.Context, c *checkout, o ReleaseOptions) (record.Release, error) {
	r := record.Release{Component: o.Component, Env: o.Env, Digest: o.Digest, RunID: o.RunID, Actor: o.Actor, Origin: h.runOrigin(c.job)}
	var err error
	rev := o.GitSHA
	if rev == "" {
		rev = "HEAD"
	}
	r.GitSHA, err = c.resolve(ctx, rev)
	if err != nil {
		return r, fmt.Errorf("--git-sha: %w", err)
	}
	if r.Actor == "" {
		r.Actor, err = h.process().person(c.job)
		if err != nil {
			return r, errors.New("cannot determine who deployed it: pass --actor, such as github:alice, or set GITHUB_ACTOR")
		}
	}
	for _, id := range []string{h.process().env("GITHUB_RUN_ID"), h.process().env("CI_PIPELINE_ID"), fmt.Sprintf("release-%d", h.Now().UnixMilli())} {
		if r.RunID == "" {
			r.RunID = id
		}
	}
	return r, nil
}

// runOrigin returns where a release is made, for its record. It is empty on Forgejo, for which the record's format has no
// value.
func (h *Host) runOrigin(j job) record.ReleaseOrigin {
	switch {
	case j.repo.Name == "":
		return record.ReleaseOrigin{Forge: "local"}
	case j.repo.Instance.Kind == engine.Forgejo:
		return record.ReleaseOrigin{}
	}
	return record.ReleaseOrigin{Forge: string(j.repo.Instance.Kind), Repo: j.repo.FullName(), URL: j.url}
}

// ReleaseStatusOptions are those of `chant components status`.
type ReleaseStatusOptions struct {
	Env     string `arg:"" help:"Environment to list."`
	Project string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	JSON    bool   `name:"json" help:"Print the latest records as JSON."`
}

// ReleaseStatus lists the last deployed release of each component.
func ReleaseStatus(ctx context.Context, h *Host, o ReleaseStatusOptions) error {
	c, t, err := h.openReleases(ctx, o.Env, o.Project)
	if err != nil {
		return err
	}
	records, skipped, err := recording.Releases(ctx, c.client, t.projectName, o.Env)
	if err != nil {
		return err
	}
	if skipped > 0 {
		h.out().warnf("skipped %d unreadable release records of %s", skipped, o.Env)
	}
	latest := record.LatestReleases(records)
	list := make([]record.Release, 0, len(latest))
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		list = append(list, latest[name])
	}
	if o.JSON {
		return h.out().compact(struct {
			Env        string           `json:"env"`
			Components []record.Release `json:"components"`
		}{o.Env, list})
	}
	for _, r := range list {
		h.out().sayf("%s %s, since %s, built from %s, run %s by %s", r.Component, r.Digest, r.Timestamp, r.GitSHA, r.RunID, r.Actor)
	}
	if len(list) == 0 {
		h.out().progress("nothing is recorded as released to " + o.Env)
	}
	return nil
}
