package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/store"
)

// serverOf returns what a repository's client needs to enforce the server's rules. A rule matches the present name or
// the name in the settings, so renaming a repository does not escape it.
func (s *sites) serverOf(repo engine.Repo) repository.Server {
	server := repository.Server{Key: s.clones.keyOf(repo), FormerKeys: s.clones.formerKeysOf(repo), Scans: ledgerScans{s.db, repo.Key()}}
	rulesIn := func(c *config.Config) central.Set {
		if len(c.Rules) == 0 {
			return nil
		}
		return c.RulesOf(repo, poolName(s.listedAs, repo))
	}
	server.Rules = rulesIn(s.config)
	if s.inForce != nil {
		server.Reloaded = func() central.Set { return rulesIn(s.inForce()) }
	}
	return server
}

// ledgerScans stores how far a repository's ledger has been checked under the server's rules. The commit that the
// operator has accepted has its own row, so that a scan which ends late cannot overwrite it.
type ledgerScans struct {
	db      *store.DB
	repoKey string
}

func (l ledgerScans) acceptedRow() string { return "ledger accepted " + l.repoKey }
func (l ledgerScans) scanRow() string     { return "ledger scan " + l.repoKey }

// Load implements repository.Scans.
func (l ledgerScans) Load(ctx context.Context) (*central.Scan, error) {
	settings := store.NewSettings(l.db)
	accepted, err := settings.Get(ctx, l.acceptedRow())
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	data, err := settings.Get(ctx, l.scanRow())
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	var scan central.Scan
	if json.Unmarshal(data, &scan) != nil || scan.Accepted != string(accepted) {
		scan = central.Scan{Accepted: string(accepted), Tip: string(accepted)}
	}
	return &scan, nil
}

// Start implements repository.Scans.
func (l ledgerScans) Start(ctx context.Context, tip string) error {
	return store.NewSettings(l.db).Add(ctx, l.acceptedRow(), []byte(tip), time.Now())
}

// Save implements repository.Scans.
func (l ledgerScans) Save(ctx context.Context, scan central.Scan) error {
	data, err := json.Marshal(scan)
	if err != nil {
		return err
	}
	return store.NewSettings(l.db).Put(ctx, l.db.Write, l.scanRow(), data, time.Now())
}

// accept trusts the records up to a commit, if the repository has been under a rule.
func (l ledgerScans) accept(ctx context.Context, tip string) error {
	if scan, err := l.Load(ctx); err != nil || scan == nil {
		return err
	}
	return store.NewSettings(l.db).Put(ctx, l.db.Write, l.acceptedRow(), []byte(tip), time.Now())
}

// rulesRow has the key of the rules that a process which serves webhooks loaded last.
const rulesRow = "central rules"

func enforcedKey(c *config.Config) string {
	var key strings.Builder
	for i, rule := range c.RulesOf() {
		if !rule.WarnOnly {
			fmt.Fprintf(&key, "%s %q\n", central.Set{rule}.Key(), c.Rules[i].Repositories)
		}
	}
	return key.String()
}

// announceRules stores the key of this server's rules, so that other processes notice if theirs differ.
func (s *service) announceRules(ctx context.Context) error {
	if !layoutOf(s.config).Serves() {
		return nil
	}
	return store.NewSettings(s.db).Put(ctx, s.db.Write, rulesRow, []byte(enforcedKey(s.config)), time.Now())
}

// checkRules returns an error if this process has other rules than the server that loaded its settings last, so that no
// worker or replica applies without a rule. It compares this process's newest settings, because their rules also hold
// for an apply that began before a reload.
func (s *Server) checkRules(ctx context.Context) error {
	s.announcing.RLock()
	defer s.announcing.RUnlock()
	key, err := store.NewSettings(s.db).Get(ctx, rulesRow)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return nil
	case err == nil && len(key) > 0 && string(key) != enforcedKey(s.inForce()):
		return errors.New("this process has other rules than the server that loaded its settings last; give every replica and worker the same rules, and reload them")
	}
	return err
}

// tryPolicies runs each rule's policy once, as a plan would, so that a broken one fails no pull request.
func tryPolicies(ctx context.Context, c *config.Config, wall exec.Wall) error {
	if c.Pool == pools.None { // this process runs no policies
		return nil
	}
	var errs []error
	for i, rule := range c.RulesOf().Enforcing("") {
		if rule.Policy != "" {
			err := tryPolicy(ctx, newDrivers(c, wall, newSlots(c.Workers)), rule)
			errs = append(errs, under(fmt.Sprintf("rules[%d].policy", i), inFolder(err, c.Rules[i].Policy.Dir)))
		}
	}
	return errors.Join(errs...)
}

func tryPolicy(ctx context.Context, d *drivers, rule central.Rule) error {
	dir, err := os.MkdirTemp("", "chant-rule-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	check := engine.Check{Rule: project.Rule{Name: rule.Name, Check: rule.Check}, Dir: filepath.Join(dir, "check")}
	if err := errors.Join(os.Chmod(dir, 0o711), repository.WriteCentralPolicy(rule.Files, check.Dir)); err != nil { //nolint:gosec // a directory
		return err
	}
	check.Check.ChangeSet = true // check a change set, so that Terraform need not run
	return d.Runtime(stage.ForPlan).RunChecks(ctx, engine.Target{Member: "(empty)", Checks: []engine.Check{check}}, &engine.Planned{}, nil)
}

var copiedFile = regexp.MustCompile(`\s` + central.PolicyDir + `/`)

// inFolder names the operator's files in an error about their copies.
func inFolder(err error, dir string) error {
	if err == nil {
		return nil
	}
	_, why, _ := strings.Cut(err.Error(), "(empty): ")
	if why == "" {
		return err
	}
	why = copiedFile.ReplaceAllStringFunc(why, func(start string) string { return start[:1] + filepath.Clean(dir) + "/" })
	why, _, _ = strings.Cut(why, ", or list a script in") // only a repository's own policy can list a script
	return fmt.Errorf("%s cannot be used: %s", dir, strings.Replace(why, `the policy's "args"`, "policy.args", 1))
}
