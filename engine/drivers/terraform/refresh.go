package terraform

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

const (
	// readLife is how long a read of the cloud serves other plans.
	readLife = 30 * time.Minute
	// refreshPatience is how long a plan waits for the refresh of another, which may hang.
	refreshPatience = 10 * time.Minute
	refreshPoll     = 200 * time.Millisecond
)

// reuser shares the refresh of one state.
type reuser struct {
	*engine.Reuse
	tf      *runner
	planner *planner
	unit    *unit // nil unless the root is a Terragrunt unit

	key     string
	state   digest.Value
	outputs []rootconfig.RemoteOutput // that configure providers
}

// storedRefresh is the last full refresh of a state.
type storedRefresh struct {
	plans.Refresh

	ReadAt time.Time `json:"readAt"`
	// Outputs is a hash of the values that the providers took from remote states.
	Outputs string `json:"outputs"`
}

// startReuse lets an initialised root share its refresh. readState returns the state that it is planned against.
func (w *workdir) startReuse(settings *engine.Reuse, readModules func() rootconfig.Modules, readState func() (digest.Value, error)) {
	w.reuse = newReuser(settings, w.planner, w.unit, readModules, readState)
}

// newReuser returns nil if the plan cannot share a refresh.
func newReuser(settings *engine.Reuse, p *planner, u *unit, readModules func() rootconfig.Modules, readState func() (digest.Value, error)) *reuser {
	t := p.tf.target
	refreshes := len(p.providers.pins) > 0 && !p.tf.live() // it needs a provider and a state
	forced := t.Destroy || len(t.Replace) > 0
	if settings == nil || !refreshes || forced {
		return nil
	}
	state, err := readState()
	if err != nil { // the plan reports it better
		return nil
	}
	configured := readModules().Providers()
	r := &reuser{Reuse: settings, tf: p.tf, planner: p, unit: u, state: state, outputs: configured.Outputs}
	r.key = r.refreshKey(configured)
	return r
}

// mayReuse reports whether a read of some time can replace the plan's own. A plan that can be applied makes its own.
func (r *reuser) mayReuse(readAt time.Time) bool {
	accepted := r.Accepts == engine.RecentReads || r.Accepts == engine.OwnReads && readAt.After(r.Started)
	return accepted && r.tf.target.PlanOnly && r.Now().Sub(readAt) < readLife
}

// earlier returns a time for the note, which is zero for a read of this job.
func (r *reuser) earlier(readAt time.Time) time.Time {
	if readAt.After(r.Started) {
		return time.Time{}
	}
	return readAt.UTC()
}

func (r *reuser) earlierRead(made madePlan) time.Time {
	if !made.unrefreshed {
		return time.Time{}
	}
	return r.earlier(made.readAt)
}

func (r *reuser) last(ctx context.Context) (last storedRefresh, found bool) {
	text, found := r.Cache.Get(ctx, r.key)
	return last, found && json.Unmarshal(text, &last) == nil
}

// plan saves a plan under a name in the run directory.
func (w *workdir) plan(ctx context.Context, name string, sink engine.Sink) (madePlan, error) {
	through, types := w.providers.planProxies(ctx, func() (digest.Value, error) { return w.stateToPlan(ctx) }, sink)
	w.providers.types = types
	if w.reuse == nil {
		return w.planner.planFully(ctx, through, name, sink)
	}
	return w.reuse.planShared(ctx, through, name, sink)
}

// planShared plans without a refresh if a recent one shows that it would change nothing. Otherwise it
// refreshes, and stores the result for other plans.
func (r *reuser) planShared(ctx context.Context, through proxies, name string, sink engine.Sink) (madePlan, error) {
	last, unlock := r.awaitRefresh(ctx, sink)
	defer unlock()
	switch {
	case last != nil && last.Clean():
		if made, sufficed, err := r.planWithoutRefresh(ctx, *last, through, name, sink); sufficed || err != nil {
			return made, err
		}
	case last != nil:
		r.tf.secrets.log(sink, "chant: refreshing, because the refresh at "+clock(last.ReadAt)+" found differences that can change a plan")
	case r.Accepts == engine.RecentReads:
		r.tf.secrets.log(sink, "chant: refreshing, because no recent plan has read this state with these providers and their configuration")
	}
	started := r.Now()
	made, err := r.planner.planFully(ctx, through, name, sink)
	if err != nil {
		return made, err
	}
	made.readAt = started
	if plans.RefreshesAll(made.json) {
		made.drift = r.storeRefresh(ctx, made)
	}
	return made, nil
}

// awaitRefresh returns a refresh that the plan may use. If there is none, others wait for the plan until unlock is called.
func (r *reuser) awaitRefresh(ctx context.Context, sink engine.Sink) (_ *storedRefresh, unlock func()) {
	unlock = func() {}
	if plans.StoredIn(r.state).Resources == 0 {
		return nil, unlock
	}
	for waited := time.Duration(0); waited < refreshPatience; waited += refreshPoll {
		unlock, busy := r.Cache.TryLock(ctx, r.key)
		if last, found := r.last(ctx); found && r.mayReuse(last.ReadAt) {
			unlock()
			return &last, func() {}
		}
		if !busy || r.Accepts != engine.RecentReads {
			return nil, unlock
		}
		if waited == 0 {
			r.tf.secrets.log(sink, "chant: waiting for another plan that is refreshing this state")
		}
		if exec.Wait(ctx, refreshPoll) != nil {
			break
		}
	}
	return nil, unlock
}

// planWithoutRefresh discards a plan that fails, or that the state's stale values may have changed.
func (r *reuser) planWithoutRefresh(ctx context.Context, last storedRefresh, through proxies, name string, sink engine.Sink) (_ madePlan, sufficed bool, _ error) {
	r.tf.secrets.log(sink, "chant: planning without a refresh, because the one at "+clock(last.ReadAt)+" found no drift")
	warnings := r.tf.warnings
	made, err := r.planner.planThrough(ctx, through, name, sink, "-refresh=false")
	if ctx.Err() != nil {
		return made, false, errors.Join(err, context.Cause(ctx))
	}
	if err == nil && last.Suffices(made.json) && last.Outputs == r.outputsIn(made.json) {
		made.readAt = last.ReadAt
		made.unrefreshed = true
		return made, true, nil
	}
	r.tf.secrets.log(sink, "chant: planning again with a refresh, because the result may depend on it")
	r.tf.warnings = warnings
	if err := errors.Join(r.tf.private.RemoveAll(savedPlan), r.tf.runDir.RemoveAll(name)); err != nil {
		return madePlan{}, false, fmt.Errorf("preparing root %s: %w", r.tf.target.Root.Name, err)
	}
	return madePlan{}, false, nil
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05 UTC") }

// storeRefresh returns the hash of the drift that a full plan has found.
func (r *reuser) storeRefresh(ctx context.Context, made madePlan) (drift string) {
	refresh := plans.RefreshOf(made.json, func() digest.Value {
		if !made.schemas.IsAbsent() {
			return made.schemas
		}
		schemas, _ := r.planner.providers.readSchemas(ctx, made.through) // without them, every difference is drift
		return schemas
	})
	if text, err := json.Marshal(storedRefresh{Refresh: refresh, ReadAt: made.readAt, Outputs: r.outputsIn(made.json)}); err == nil {
		r.Cache.Put(ctx, r.key, text, made.readAt.Add(readLife))
	}
	return refresh.Drift
}

// outputsIn hashes the values that a plan's providers took from remote states.
func (r *reuser) outputsIn(plan digest.Value) string {
	values := []string{r.key}
	for _, data := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		outputs := data.Get("values").Get("outputs")
		for _, read := range r.outputs {
			switch {
			case read.Address != states.WithoutKeys(textAt(data, "address")):
			case read.Name == "":
				values = append(values, outputs.String())
			default:
				values = append(values, outputs.Get(read.Name).String())
			}
		}
	}
	return hashOf(slices.Sorted(slices.Values(values))...)
}
