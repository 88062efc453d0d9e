package app

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/rulecheck"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/sql/store"
)

// CheckRules validates proposed settings, and lists what their rules would affect on the server that c configures.
// It may run beside that server: it uses temporary clones, and only reads the database and the forge.
func CheckRules(ctx context.Context, c *config.Config, proposal config.ServerSource) (report rulecheck.Report, err error) {
	proposed, err := loadProposed(ctx, c, proposal)
	if err != nil {
		return report, err
	}
	connections, err := connect(c, direct)
	if err != nil {
		return report, &config.Invalid{What: "connecting to the forge", Err: err}
	}
	db, err := openExisting(ctx, c)
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	sitesOf := func(c *config.Config) *sites {
		return &sites{config: c, forges: connections, db: db, repos: store.NewRepos(db), settings: store.NewSettings(db), now: time.Now, served: map[string]string{}}
	}
	trial := &rulesTrial{now: sitesOf(c), proposed: sitesOf(proposed)}
	if err := trial.readDatabase(ctx); err != nil {
		return report, err
	}
	return trial.run(ctx)
}

// loadProposed checks the settings as a start would.
func loadProposed(ctx context.Context, c *config.Config, proposal config.ServerSource) (*config.Config, error) {
	proposed, whole, err := c.WithRulesOf(proposal.Path)
	if whole {
		proposed, err = setup.Load(ctx, proposal)
	}
	if err != nil || !slices.ContainsFunc(proposed.RulesOf(), func(r central.Rule) bool { return r.Policy != "" }) {
		return proposed, err
	}
	wall, err := exec.DetectWall(ctx, proposed.Isolation)
	err = under("isolation", err)
	if err == nil {
		err = tryPolicies(ctx, proposed, wall)
	}
	if err != nil {
		return nil, &config.Invalid{What: "proposed settings " + proposal.Path, Err: err}
	}
	return proposed, nil
}

// rulesTrial has the repositories as the present and the proposed settings serve them.
type rulesTrial struct {
	now, proposed *sites

	seals     seals
	branches  map[string][]string
	unapplied []storage.UnappliedMerge
}

func (t *rulesTrial) readDatabase(ctx context.Context) error {
	db := t.now.db
	keys, sealErr := readSeals(ctx, t.now.settings)
	subjects, subjectsErr := store.NewSubjects(db).ToSettle(ctx)
	unapplied, err := storage.Unapplied(ctx, db)
	t.seals = keys
	t.branches = inventory.Branches(subjects)
	t.unapplied = unapplied
	return under("reading the server's database", errors.Join(sealErr, subjectsErr, err, t.now.recall(ctx), t.proposed.recall(ctx)))
}

func (t *rulesTrial) run(ctx context.Context) (rulecheck.Report, error) {
	report := rulecheck.Report{Repositories: []rulecheck.Repository{}}
	repos, err := t.storedAndNamed(ctx)
	if err != nil {
		return report, err
	}
	matches, err := t.newMatches(ctx, repos)
	if err != nil {
		report.Problems = append(report.Problems, note.Plain("the repositories that match a pattern: "+err.Error()))
	}
	repos = slices.DeleteFunc(append(repos, matches...), func(repo engine.Repo) bool { return !t.concerns(repo) })
	results := make([]rulecheck.Repository, len(repos))
	used := make([][]string, len(repos))
	var reading errgroup.Group
	reading.SetLimit(4)
	for i, repo := range repos {
		reading.Go(func() error {
			found, err := t.check(ctx, repo)
			if err != nil {
				found.Problems = append(found.Problems, note.Plain(err.Error()))
			}
			results[i] = rulecheck.Repository{Name: note.Plain(repo.FullName()), Forge: repo.Instance.Host, Envs: found.Envs, Problems: found.Problems}
			used[i] = found.Used
			return ctx.Err()
		})
	}
	err = reading.Wait()
	for _, rule := range t.proposed.config.RulesOf() {
		if !slices.Contains(slices.Concat(used...), rule.Name) {
			report.Unused = append(report.Unused, rule.Name)
		}
	}
	report.Repositories = slices.DeleteFunc(results, func(r rulecheck.Repository) bool { return len(r.Envs)+len(r.Problems) == 0 })
	slices.SortFunc(report.Repositories, func(a, b rulecheck.Repository) int {
		return cmp.Or(cmp.Compare(a.Forge, b.Forge), cmp.Compare(a.Name, b.Name))
	})
	return report, err
}

// storedAndNamed lists the served repositories that the server has stored, and the named ones that it has not.
func (t *rulesTrial) storedAndNamed(ctx context.Context) (repos []engine.Repo, _ error) {
	s := t.proposed
	stored, err := s.active(ctx)
	if err != nil {
		return nil, under("reading the server's database", err)
	}
	for _, repo := range stored {
		repos = append(repos, repo.Repo)
	}
	for _, name := range s.config.NamedRepositories() {
		named, err := s.config.Named(name)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(repos, func(repo engine.Repo) bool { return listing(poolName(s.listedAs, repo)) == listing(named) }) {
			repos = append(repos, named)
		}
	}
	return repos, nil
}

// newMatches lists the repositories that the next sweep would store, because they match a pattern and have a declaration.
// With an error, the list is partial.
func (t *rulesTrial) newMatches(ctx context.Context, known []engine.Repo) (found []engine.Repo, _ error) {
	matches, err := t.proposed.installedMatches(ctx)
	errs := []error{err}
	for _, match := range matches {
		if !t.concerns(match) || slices.ContainsFunc(known, func(repo engine.Repo) bool { return repo.Key() == match.Key() }) {
			continue
		}
		declared, err := t.proposed.declared(ctx, match, "")
		errs = append(errs, under(match.FullName(), err))
		if declared {
			found = append(found, match)
		}
	}
	return found, errors.Join(errs...)
}

func (t *rulesTrial) concerns(repo engine.Repo) bool {
	return len(servedRules(t.now, repo).Enforced())+len(servedRules(t.proposed, repo)) > 0
}

// servedRules returns the server's rules that select a repository under any of its names, as serverOf does. The first
// name is the present one. A repository that is not served has no rules.
func servedRules(s *sites, names ...engine.Repo) central.Set {
	if !slices.ContainsFunc(names, s.serves) && !slices.ContainsFunc(names, s.config.Allows) {
		return nil
	}
	return s.config.RulesOf(append(names, poolName(s.listedAs, names[0]))...)
}

// check returns what the proposed rules would affect in one repository. It returns nothing for an archived one.
func (t *rulesTrial) check(ctx context.Context, listed engine.Repo) (none rulecheck.Found, _ error) {
	s := t.now
	connection, err := s.forges.of(listed.Instance)
	if err != nil {
		return none, err
	}
	forge, err := connection.reach(ctx, listed)
	if err != nil {
		return none, err
	}
	repo, archived, err := s.describe(ctx, forge, listed)
	if err != nil || archived {
		return none, err
	}
	dir, err := os.MkdirTemp("", "chant-rules-")
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(dir)
	clones := newClones(dir, "")
	clones.seals = t.seals
	clones.accepted = func(repoKey string) ledger.Accepted { return readOnlyAccepted{acceptedLedger{s.db, repoKey}} }
	o, err := clones.get(ctx, repo, s.gitAuth(repo.Repo))
	if err != nil {
		return none, err
	}
	defer o.clone.Close()
	client := repository.OnServer(&repository.Client{
		Repo: repo.Repo, DefaultBranch: repo.DefaultBranch, Clone: o.clone, Ledger: o.ledger, Forge: forge, SharedAccount: connection.shared,
	}, repository.Server{
		Rules: servedRules(s, repo.Repo, listed), Key: clones.keyOf(repo.Repo), FormerKeys: clones.formerKeysOf(repo.Repo),
		Scans: readOnlyScans{ledgerScans{s.db, repo.Key()}},
	})
	st := &stage.Stage{Dir: filepath.Join(dir, "runs"), DefaultEnv: t.proposed.config.DefaultEnv, Now: time.Now, NewID: uuid.NewString, Kinds: builtin.Kinds()}
	check := rulecheck.Check{
		Reader: gather.Reader{Host: &hosting.Host{Stage: st, Store: storage.New(s.db, time.Now), Queue: hosting.NoQueue{}}},
		Client: client, Proposed: servedRules(t.proposed, repo.Repo, listed), Branches: t.branches[repo.Key()], Unapplied: t.unapplied,
	}
	return check.Run(ctx), nil
}

// readOnlyScans keeps a trial from deciding up to which commit the server will trust a ledger.
type readOnlyScans struct{ ledgerScans }

var errScanInTrial = errors.New("a check of rules must not scan the ledger")

// Start implements repository.Scans.
func (readOnlyScans) Start(context.Context, string) error { return errScanInTrial }

// Save implements repository.Scans.
func (readOnlyScans) Save(context.Context, central.Scan) error { return errScanInTrial }

// readOnlyAccepted is readOnlyScans for the commit that the server accepts without rules.
type readOnlyAccepted struct{ acceptedLedger }

// Start implements ledger.Accepted.
func (readOnlyAccepted) Start(context.Context, string) error { return nil }
