package auditing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/changelog"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/project"
)

// Log has the changes of [Changes] by run and pull request, and says what it may lack.
type Log struct {
	Lines    []changelog.Line
	Warnings []string
	// Envs are all that have records, even if they were not asked for.
	Envs []string
}

// ReadLog reads one environment of every project, or all environments if env is "".
func ReadLog(ctx context.Context, site *repository.Site, current *project.Declaration, env string) (Log, error) {
	var log Log
	a, err := eachEnvironment(ctx, site, current, func(e *environment) error {
		log.Envs = append(log.Envs, e.name)
		if cmp.Or(env, e.name) != e.name {
			return nil
		}
		records, err := e.readLog(ctx)
		if err == nil {
			log.Lines = append(log.Lines, changelog.Lines(records)...)
		}
		return err
	})
	if errors.Is(err, errNoLedger) {
		return Log{}, nil
	} else if err != nil {
		return Log{}, err
	}
	log.Warnings = slices.Compact(slices.Sorted(slices.Values(a.warnings()))) // some records are read twice
	return log, nil
}

func (e *environment) readLog(ctx context.Context) (changelog.Env, error) {
	runs, runsErr := e.readAllChanges(ctx)
	merges, mergesErr := e.readMerges()
	applies, appliesErr := e.readAllApplies()
	settle(runs)
	env := changelog.Env{Name: e.name, Member: e.member, Runs: runs, Merges: merges, Applies: applies, Requesters: map[string]string{}}
	repairs, err := repository.ReadRepairs(e.snap, e.prefix)
	if err != nil {
		e.gap("", codeUnreadable, err.Error())
	}
	for i, r := range repairs {
		env.Requesters[project.OpRepair(i+1, e.member)] = r.By
	}
	return env, errors.Join(runsErr, mergesErr, appliesErr)
}
