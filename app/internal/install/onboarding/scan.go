package onboarding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/forges"
)

// scan is init's result for the tip of the default branch.
type scan struct {
	*scaffold.Result

	clone *git.Clone
	tip   string
}

// withScan runs init's scan in a temporary clone. It executes nothing from the repository, and fetches no other.
func (r *Repository) withScan(ctx context.Context, use func(scan) error) error {
	dir, err := os.MkdirTemp(filepath.Join(r.Config.StateDir, "runs"), "plan-") // a restart removes directories with this prefix
	if err != nil {
		return err
	}
	defer func() { _ = git.RemoveWorktree(dir) }()
	clone, err := git.Open(ctx, filepath.Join(dir, "clone"), r.Info.CloneURL, r.Auth)
	if err != nil {
		return err
	}
	defer clone.Close()
	tip, err := clone.FetchOnlyTip(ctx, r.Info.DefaultBranch)
	if errors.Is(err, git.ErrUnknownRevision) || r.Info.DefaultBranch == "" {
		return errors.New("it has no commit yet; push its files first")
	}
	if err != nil {
		return err
	}
	result, err := r.infer(ctx, clone, tip, filepath.Join(dir, "tree"))
	if err != nil {
		return err
	}
	return use(scan{Result: result, clone: clone, tip: tip})
}

func (r *Repository) infer(ctx context.Context, clone *git.Clone, tip, dir string) (*scaffold.Result, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	files, err := clone.OwnFiles(ctx, tip, dir)
	if err != nil {
		return nil, err
	}
	survey := git.Survey{Files: files, Remote: r.Info.CloneURL, Branch: r.Info.DefaultBranch}
	result, err := parallel.Catch(func() (*scaffold.Result, error) {
		return scaffold.Infer(scaffold.Options{Dir: dir, Survey: survey, Forge: string(r.Repo.Instance.Kind)})
	})
	if !errors.Is(err, scaffold.ErrNoRoots) {
		return result, err
	}
	if left := slices.Concat(result.Unparsed, result.Skipped); len(left) > 0 {
		return nil, fmt.Errorf("%w (%s: %s); chant init lists all that is left out, and --include DIR declares one", err, left[0].What, left[0].Why)
	}
	return nil, err
}

// Summary is what the setup page shows of a scan.
type Summary struct {
	Declared bool     `json:"declared"`
	Roots    int      `json:"roots"`
	Envs     []string `json:"envs"`
	// Manifests counts the directories of Kubernetes objects.
	Manifests int `json:"manifests,omitempty"`
	// Needs is by environment. One that it lacks may need credentials.
	Needs map[string]scaffold.Need `json:"needs,omitempty"`
	// Problem says why the scan found nothing.
	Problem string `json:"problem"`
}

// Summarize scans the repository, and changes nothing.
func (r *Repository) Summarize(ctx context.Context) (summary Summary) {
	var err error
	summary.Declared, err = r.declared(ctx)
	if err == nil {
		err = r.withScan(ctx, func(s scan) error {
			summary.Roots = len(s.Roots)
			summary.Manifests = len(s.Manifests)
			summary.Needs = s.Needs
			for _, env := range s.Envs {
				summary.Envs = append(summary.Envs, cmp.Or(env.Name, r.Config.DefaultEnv))
			}
			return nil
		})
	}
	if err != nil {
		summary.Problem = note.Plain(err.Error())
	}
	return summary
}

func (r *Repository) declared(ctx context.Context) (bool, error) {
	declared, err := repository.DeclaredOnForge(ctx, r.Forge, r.Repo, "")
	if errors.Is(err, forges.ErrNotFound) { // the repository is empty
		return false, nil
	}
	return declared, err
}
