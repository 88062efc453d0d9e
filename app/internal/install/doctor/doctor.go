// Package doctor checks a real installation and names each fix. It can run beside the server:
// it uses a temporary clone, only reads the database, and removes the refs that it pushes.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// Doctor checks an installation, using the same settings, forge clients and drivers as the server.
type Doctor struct {
	Config *config.Config
	// Prerequisites reports the missing programs and files that stop the server from starting.
	Prerequisites func() error
	Forge         func(context.Context, engine.Repo) (forges.Forge, error)
	GitAuth       func(engine.Repo) git.Auth
	Credentials   func(context.Context, stage.Access) ([]string, error)
	// Planner returns the driver's settings for a project's binary, which may be empty.
	Planner func(binary string) terraform.Config
	// DB is nil if it could not be opened, and DBErr says why.
	DB    *store.DB
	DBErr error
	// Partial reports that not all repositories are checked. Otherwise Matches has all that match a pattern.
	Partial bool
	Matches []engine.Repo
	// Branch has the files to check. Empty means the default branch.
	Branch string
	// Wait is how long a webhook may take to arrive.
	Wait     time.Duration
	Progress func(text string)
}

// Run checks the server and the named repositories.
func (d *Doctor) Run(ctx context.Context, repositories []string) Report {
	var report Report
	file := snippet.Server(d.Config.File())
	report.add("", "prerequisites", d.prerequisites(ctx))
	report.add("", "database", d.database())
	report.add("", "sandbox", d.sandbox(ctx))
	ofServer := len(report.Checks)
	var checked []*repository
	for _, name := range repositories {
		if ctx.Err() != nil {
			break
		}
		d.Progress("checking " + name)
		r := &repository{Doctor: d, name: name, file: file, report: &report}
		r.run(ctx)
		checked = append(checked, r)
	}
	var ofSettings Report
	ofSettings.add("", "settings", d.settings(ctx, checked)...)
	report.Checks = slices.Insert(report.Checks, ofServer, ofSettings.Checks...)
	report.addCredentials(file)
	return report
}

// repository is the state of the checks of one repository.
type repository struct {
	*Doctor

	name   string
	file   snippet.Server
	report *Report

	listed, repo engine.Repo // as configured, and as the forge names it now
	info         forges.RepoInfo
	forge        forges.Forge
	found        bool // on the forge
	clone        *git.Clone
	branch       string
	checkout     string // directory in which branch is checked out
	workspace    *project.Workspace
	loaded       [][]string // the variables of each set of credentials

	missing, undeclared bool
}

func (r *repository) add(check string, findings ...finding) { r.report.add(r.name, check, findings...) }

func (r *repository) run(ctx context.Context) {
	dir, err := os.MkdirTemp("", "chant-doctor-")
	if err != nil {
		r.add("repository", failed("%v", err).fixBy("set TMPDIR to a writable directory"))
		return
	}
	defer os.RemoveAll(dir)
	access := r.open(ctx, dir)
	if r.clone != nil {
		defer r.clone.Close()
	}
	r.add("repository", access)
	if r.info.Archived {
		return
	}
	if r.found {
		r.add("permissions", r.permissions(ctx)...)
		r.add("teams", r.teams(ctx)...)
	}
	if access.status != OK {
		r.add("other checks", unchecked("they need a checkout of the repository"))
		return
	}
	r.pushChecks(ctx)
	r.add("merges", r.merges(ctx)...)
	r.add("declaration", r.declaration())
	r.add("push-jobs", r.jobPushes(ctx)...)
	for _, c := range []struct {
		name string
		run  func(context.Context) []finding
	}{{"branch-review", r.reviews}, {"ci-on-tags", r.ciOnTags}, {"check-names", r.checkNames}, {"planners", r.planners}, {"credentials", r.credentials}} {
		if r.workspace == nil {
			r.add(c.name, unchecked("it needs a valid declaration"))
		} else {
			r.add(c.name, c.run(ctx)...)
		}
	}
	if r.workspace != nil {
		r.add("issuer", r.issuer()...)
		r.add("rules", r.centralRules()...)
		r.add("approvers", r.approvers(ctx)...)
	}
	r.add("pools", r.pools(ctx)...)
}

// open finds the repository and checks out the branch.
func (r *repository) open(ctx context.Context, dir string) finding {
	var err error
	r.listed, err = r.Config.Named(r.name)
	if err == nil {
		r.forge, err = r.Forge(ctx, r.listed)
	}
	if err == nil {
		r.repo, r.info, err = r.forge.Repository(ctx, r.listed)
	}
	if errors.Is(err, forges.ErrNotFound) {
		r.missing = true
		return failed("the forge does not show it to chant").fixBy("correct the name, and give chant's account access to it or install the app on it")
	}
	if denied, ok := errors.AsType[*forges.Forbidden](err); ok && denied.Advice != "" {
		return failed("%s: %s", denied.Call, denied.Reason).fixBy("%s", denied.Advice)
	}
	if err != nil {
		return failed("%v", err).fixBy("check the forge's address and credentials; `chant setup` replaces stored ones")
	}
	if r.info.Archived && r.Config.Names(r.listed) {
		return warning("it is archived, so chant runs nothing for it").fixBy("unarchive it, or remove its name from the server's settings")
	}
	if r.info.Archived {
		return warning("it is archived, so chant runs nothing for it").fixBy("unarchive it to have it served again")
	}
	r.found = true
	clone, err := git.Open(ctx, filepath.Join(dir, "clone"), r.info.CloneURL, r.GitAuth(r.repo))
	if err == nil {
		r.clone = clone
		err = clone.Fetch(ctx, "+refs/heads/*:refs/remotes/origin/*")
	}
	if err != nil {
		return failed("%v", err).fixBy("let chant read the repository's contents, and this machine reach %s", r.info.CloneURL)
	}
	r.branch = cmp.Or(r.Branch, r.info.DefaultBranch)
	tip, err := r.clone.Ref(ctx, "refs/remotes/origin/"+r.branch)
	if tip == "" && r.Branch != "" {
		return failed("it has no branch %q", r.Branch).fixBy("push the branch, correct --branch, or name only the repositories that have it")
	}
	if err == nil && tip == "" {
		r.undeclared = true
		return failed("it has no default branch yet").fixBy("push a first commit")
	}
	r.checkout = filepath.Join(dir, "checkout")
	if err == nil {
		err = r.clone.Worktree(ctx, tip, r.checkout)
	}
	if err != nil {
		return failed("checking out %s: %v", r.branch, err).fixBy("correct the repository; plans need the same checkout")
	}
	return passed("cloned %s at %.12s", r.branch, tip)
}

func (r *repository) permissions(ctx context.Context) (out []finding) {
	missing, err := r.forge.MissingAccess(ctx, r.repo)
	how := map[engine.ForgeKind]string{
		engine.GitHub:  "grant it in the app's settings, then accept it in the installation's",
		engine.GitLab:  "change the role under Manage, Members, or create a new token; `chant setup` replaces a stored one",
		engine.Forgejo: "change the access under Settings, Collaborators, or create a new token; `chant setup` replaces a stored one",
	}[r.repo.Instance.Kind]
	for _, a := range missing {
		f := failed("chant needs %s, for %s", a.Name, a.UsedFor).fixBy("%s", cmp.Or(a.Fix, how))
		if a.Optional {
			f.status = Warning
		}
		out = append(out, f)
	}
	switch {
	case err != nil:
		return append(out, unchecked("%v", err))
	case len(out) == 0:
		return []finding{passed("chant has the access that it needs")}
	}
	return out
}

func (r *repository) declaration() finding {
	w, err := tfscan.Load(r.checkout, declare.Options{})
	if errors.Is(err, project.ErrNoDeclaration) {
		r.undeclared = true
		return failed("%s has no chant.workspace.json", r.branch).fixBy("run `chant init` in a checkout, and merge its files; --branch NAME checks them before the merge")
	}
	if err != nil {
		return failed("%v", err).fixBy("correct these files on %s", r.branch)
	}
	r.workspace, w.Declaration.DefaultBranch = w, r.info.DefaultBranch
	roots := 0
	for _, p := range w.Projects {
		roots += len(p.Roots)
	}
	return passed("it loads; roots: %d, environments: %d", roots, len(r.envs()))
}

// envs returns the declared environments, with what the server's rules add.
func (r *repository) envs() []project.Env {
	envs := r.workspace.Declaration.Envs(r.Config.DefaultEnv)
	for i, env := range envs {
		envs[i] = central.Tighten(env, r.enforced(env.Name))
	}
	return envs
}
