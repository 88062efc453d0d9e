package httpd

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/store"
)

var errNoReader = errors.New("this server reads no repositories")

// repoLog is a repository's changes, with all environments that it declares or has records of.
type repoLog struct {
	auditing.Log

	envs  []string
	index *auditing.Index
}

// readLedgers returns at least the newest n changes of each repository, or its error. It reads the stored
// indexes in two queries, however many there are.
func (rr *rootReader) readLedgers(ctx context.Context, repos []store.Repo, f changeFilter, n int) ([]repoLog, []error) {
	parts := make([]store.IndexParts, len(repos))
	for i, repo := range repos {
		parts[i] = store.IndexParts{Of: rr.shelfOf(repo), Names: []string{auditing.CatalogName}}
	}
	rr.readAhead(ctx, parts)
	logs := make([]repoLog, len(repos))
	errs := make([]error, len(repos))
	fillLogs(logs, errs, func(i int) (repoLog, error) { return rr.openLog(ctx, repos[i], parts[i].Of) })

	days := changelog.Days{From: f.from, To: f.to}
	for i, log := range logs {
		parts[i].Names = nil
		if errs[i] == nil {
			parts[i].Names, _ = log.index.LogParts(f.env, days, n)
		}
	}
	rr.readAhead(ctx, parts)
	fillLogs(logs, errs, func(i int) (repoLog, error) {
		log, err := logs[i].index.Log(ctx, f.env, days, n)
		return repoLog{Log: log, envs: logs[i].envs}, err
	})
	return logs, errs
}

// fillLogs sets logs[i] and errs[i] to the result of read(i), a few at a time. It skips those that have an error already.
func fillLogs(logs []repoLog, errs []error, read func(i int) (repoLog, error)) {
	var reading errgroup.Group
	reading.SetLimit(4)
	for i := range logs {
		if errs[i] != nil {
			continue
		}
		reading.Go(func() error {
			logs[i], errs[i] = parallel.Catch(func() (repoLog, error) { return read(i) })
			return nil
		})
	}
	_ = reading.Wait() // errs has them
}

func (rr *rootReader) readAhead(ctx context.Context, parts []store.IndexParts) {
	_ = store.ReadAhead(ctx, rr.facts.DB, parts) // each repository then reads its own, and reports the error
}

func (rr *rootReader) shelfOf(repo store.Repo) store.LedgerIndex {
	return store.NewLedgerIndex(rr.facts.DB, repo.Key(), rr.facts.Now)
}

// openLog returns a log without its changes.
func (rr *rootReader) openLog(ctx context.Context, repo store.Repo, shelf store.LedgerIndex) (repoLog, error) {
	if rr.inventory == nil {
		return repoLog{}, errNoReader
	}
	ledger, err := rr.inventory.Ledger(ctx, repo.Key())
	if err != nil {
		return repoLog{}, err
	}
	index, err := rr.openIndex(ctx, repo, shelf, ledger.Client, ledger.Declaration)
	if err != nil {
		return repoLog{}, err
	}
	envs := slices.Concat(index.Envs(), ledger.Envs)
	slices.Sort(envs)
	return repoLog{envs: slices.Compact(envs), index: index}, nil
}

// openIndex returns the index of a fetched ledger. Building one can take seconds, so requests take turns, and
// closing the page does not stop it.
func (rr *rootReader) openIndex(ctx context.Context, repo store.Repo, shelf store.LedgerIndex, client *repository.Client, current *project.Declaration) (*auditing.Index, error) {
	unlock, waited := rr.inventory.Lock(repo.Key())
	defer unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if waited { // another request held the lock, and may have built the index
		shelf.DropAhead()
	}
	index, err := auditing.OpenIndex(context.WithoutCancel(ctx), client, current, shelf)
	if err == nil && index.Unstored != nil {
		rr.log.Warn("storing the index of a ledger", "repository", repo.FullName(), "error", index.Unstored)
	}
	return index, err
}
