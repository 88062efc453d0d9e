package auditing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/project"
)

// Log is one page of the changelog: the changes of [Changes] by run and pull request, with warnings about what it may
// lack.
type Log struct {
	Lines []changelog.Line
	// Older is how many more lines the period has.
	Older    int
	Warnings []string
}

// Log returns at least the newest n changelog lines of a period, for one environment in every workspace project, or for
// all environments if env is "".
func (x *Index) Log(ctx context.Context, env string, days changelog.Days, n int) (log Log, _ error) {
	err := x.retrying(ctx, func() (err error) {
		log, err = x.readLines(ctx, env, days, n)
		return err
	})
	return log, err
}

// LogParts returns the parts that Log reads, and the number of further lines on those days.
func (x *Index) LogParts(env string, days changelog.Days, n int) (names []string, older int) {
	var parts []string
	var extents []changelog.Extent
	for _, indexed := range x.envsNamed(env) {
		for _, v := range slices.Backward(indexed.volumes()) {
			parts = append(parts, v.Lines)
			extents = append(extents, v.Extent)
		}
	}
	needed, older := changelog.Needed(extents, days, n)
	for i, part := range parts {
		if needed[i] {
			names = append(names, part)
		}
	}
	return names, older
}

func (x *Index) envsNamed(name string) []envIndex {
	return slices.DeleteFunc(slices.Clone(x.catalog.Envs), func(env envIndex) bool { return cmp.Or(name, env.Name) != env.Name })
}

func (x *Index) readLines(ctx context.Context, env string, days changelog.Days, n int) (Log, error) {
	parts, older := x.LogParts(env, days, n)
	log := Log{Older: older, Warnings: x.warnings(x.envsNamed(env))}
	for _, part := range parts {
		var lines []changelog.Line
		if err := readPart(ctx, x, part, &lines); err != nil {
			return Log{}, err
		}
		log.Lines = append(log.Lines, slices.DeleteFunc(lines, func(l changelog.Line) bool { return !days.Include(l.Timestamp) })...)
	}
	return log, nil
}

func (e *environment) readLog(ctx context.Context) (changelog.Env, error) {
	runs, runsErr := e.readAllChanges(ctx)
	merges, mergesErr := e.readMerges()
	applies, appliesErr := e.readAllApplies()
	settle(runs)
	creditApprovers(runs, merges)
	env := changelog.Env{Name: e.name, Project: e.projectName, Runs: runs, Merges: merges, Applies: applies, Requesters: map[string]string{}}
	repairs, err := repository.ReadRepairs(e.snap, e.prefix)
	if err != nil {
		e.gap("", codeUnreadable, err.Error())
	}
	for i, r := range repairs {
		env.Requesters[project.OpRepair(i+1, e.projectName)] = r.By
	}
	return env, errors.Join(runsErr, mergesErr, appliesErr)
}
