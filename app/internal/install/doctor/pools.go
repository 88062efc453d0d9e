package doctor

import (
	"cmp"
	"context"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/sql/queue"
)

// pools checks that each environment has a worker. It finds nothing on a server that runs every job.
func (r *repository) pools(ctx context.Context) (out []finding) {
	if len(r.Config.Pools) == 0 && r.Config.Pool == "" {
		return nil
	}
	if r.DBErr != nil {
		return []finding{unchecked("it needs the database")}
	}
	workers, err := queue.Workers(ctx, r.DB)
	if err != nil {
		return []finding{unchecked("%v", err)}
	}
	envs := r.envsByPool()
	if r.workspace != nil {
		for _, env := range r.serverEnvs() {
			if err := r.Config.CheckPool(r.listed, env.Name); err != nil {
				out = append(out, failed("%v", err))
			}
		}
	}
	for _, pool := range r.Config.PoolNames() {
		switch names := strings.Join(envs[pool], ", "); {
		case names == "":
		case workers[pool] == 0:
			out = append(out, failed("the pool %s has no worker, so the jobs of %s wait", pool, names).fixBy("start one with `chant serve --pool %s`, unless an autoscaler does that", pool))
		default:
			out = append(out, passed("the pool %s runs %s; workers: %d", pool, names, workers[pool]))
		}
	}
	if r.workspace == nil {
		return append(out, unchecked("without a valid declaration, an environment may also be in the pool default"))
	}
	return out
}

// envsByPool returns the repository's environments by worker pool. Without a declaration it takes them from the setting
// pools, because the pull request that adds one needs the workers too.
func (r *repository) envsByPool() map[string][]string {
	envs := map[string][]string{}
	if r.workspace == nil {
		for _, entry := range r.Config.PoolsOf(r.listed) {
			envs[entry.Name] = append(envs[entry.Name], cmp.Or(strings.Join(entry.Envs, ", "), "its environments"))
		}
		return envs
	}
	for _, env := range r.serverEnvs() {
		if r.Config.CheckPool(r.listed, env.Name) != nil {
			continue
		}
		pool := r.Config.PoolOf(r.listed, env.Name)
		envs[pool] = append(envs[pool], env.Name)
	}
	return envs
}

// elsewhere says that a check of an environment needs a machine of its pool.
func (r *repository) elsewhere(env project.Env) finding {
	pool := r.Config.PoolOf(r.listed, env.Name)
	return unchecked("%s runs in the pool %s; run `chant doctor --set pool=%[2]s` on one of its workers", env.Name, pool)
}
