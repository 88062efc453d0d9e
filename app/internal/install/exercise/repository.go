package exercise

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

func (r *run) open(ctx context.Context) (result, error) {
	listed, err := r.Config.Named(r.name)
	if err != nil {
		return result{}, err
	}
	forge, err := r.Forge(ctx, listed)
	if err != nil {
		return result{}, err
	}
	repo, info, err := forge.Repository(ctx, listed)
	if err != nil {
		return result{}, err
	}
	if !strings.EqualFold(repo.FullName(), listed.FullName()) {
		return failed("the name leads to %s", repo.FullName()).fixBy("use the repository's current name"), nil
	}
	self, err := forge.Self(ctx)
	if err != nil {
		return result{}, err
	}
	clone, err := git.Open(ctx, filepath.Join(r.dir, "clone"), info.CloneURL, r.GitAuth(repo))
	if err != nil {
		return result{}, err
	}
	r.client = repository.Client{Repo: repo, Forge: forge, Clone: clone, Ledger: ledger.Open(clone, time.Now), DefaultBranch: info.DefaultBranch}
	r.info = info
	r.login = self.Login
	return passed("chant reaches it as %s", self.Login), nil
}

func (r *run) checkScratch(ctx context.Context) (result, error) {
	c := contents{login: r.login, defaultBranch: r.info.DefaultBranch, credentials: slices.ContainsFunc(r.Config.Credentials, r.isOwn)}
	refs, err := r.client.Clone.RemoteRefs(ctx, "refs/heads/*")
	if err != nil {
		return result{}, err
	}
	if len(refs) == 0 {
		return failed("it has no commit").fixBy("add a README to it"), nil
	}
	for _, ref := range slices.Sorted(maps.Keys(refs)) {
		c.branches = append(c.branches, strings.TrimPrefix(ref, "refs/heads/"))
	}
	tip, err := r.fetchTip(ctx)
	if err != nil {
		return result{}, err
	}
	c.files = map[string][]byte{}
	if err := r.readDir(ctx, tip, "", c.files); err != nil {
		return result{}, err
	}
	if why := c.refusal(); why != "" {
		return failed("this is not a scratch repository: %s. Nothing was changed", why), nil
	}
	r.declared = c.files[workspaceFile] != nil
	return passed("it has no credentials and no code of its own"), nil
}

func (r *run) isOwn(entry config.Credentials) bool {
	repo, err := r.Config.Named(entry.Repository)
	return err == nil && repo.Instance == r.client.Repo.Instance && strings.EqualFold(repo.FullName(), r.client.Repo.FullName())
}

func (r *run) readDir(ctx context.Context, commit, dir string, files map[string][]byte) error {
	entries, err := r.client.Clone.ListTree(ctx, commit, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		switch {
		case e.Type == "tree" && e.Path == rootDir:
			err = r.readDir(ctx, commit, rootDir, files)
		case e.Type != "blob":
			files[e.Path+"/"] = nil
		case e.Path == workspaceFile || e.Path == configFile || e.Path == rootFile:
			files[e.Path], err = r.client.Clone.ReadBlob(ctx, e.OID)
		default:
			files[e.Path] = nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetchTip fetches the branches and ci tags, and returns the tip of the default branch.
func (r *run) fetchTip(ctx context.Context) (string, error) {
	if err := r.client.Clone.Fetch(ctx); err != nil {
		return "", err
	}
	return r.client.Clone.Resolve(ctx, r.client.BranchRef(r.info.DefaultBranch))
}
