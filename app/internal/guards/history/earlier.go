package history

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Chain reports which of the commits each of envs has recorded and applied. envs are the environments that must apply
// before this one.
func (r Records) Chain(envs []string, wait time.Duration, line []git.Commit, commits []string) (chain rootstate.Chain, _ error) {
	for _, env := range envs {
		earlier := rootstate.Earlier{Name: env, Wait: wait, Applied: map[string]time.Time{}, Merges: map[string]record.Merge{}}
		for _, commit := range commits {
			if err := r.other(env).addEarlier(earlier, line, commit); err != nil {
				return nil, err
			}
		}
		chain = append(chain, earlier)
	}
	return chain, nil
}

func (r Records) addEarlier(earlier rootstate.Earlier, line []git.Commit, commit string) error {
	m, err := r.merge(commit)
	if err != nil {
		return err
	}
	if m != nil {
		earlier.Merges[commit] = *m
		if m.Status == string(report.Nothing) && len(m.Changed) == 0 {
			earlier.Applied[commit] = time.Time{}
			return nil
		}
	}
	applied, err := repository.FirstWith(r.snap, r.prefix, r.env, line, commit)
	if applied != nil {
		earlier.Applied[commit], _ = time.Parse(time.RFC3339Nano, applied.Timestamp) // checked when it was parsed
	}
	return err
}

// recent returns the commits of line that the environment had not completely applied at the time by. It returns nothing if
// the environment has no deployed commit yet.
func (r Records) recent(line []git.Commit, by time.Time) ([]git.Commit, error) {
	env, err := r.Deployed(line)
	commit := env.Base()
	for applied := env.Applied; err == nil && applied != nil && applied.Timestamp > gate.Timestamp(by); {
		commit = applied.Base
		if applied, err = repository.ReadApply(r.snap, r.prefix, r.env, commit); applied != nil && applied.Base == commit {
			break
		}
	}
	return line[:max(0, slices.Index(repository.SHAs(line), commit))], err
}
