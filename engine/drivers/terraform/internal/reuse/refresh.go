// Package reuse lets a plan skip work that a recent plan has done. It reuses the refresh if the state and the
// providers are the same, and the whole result if all inputs are.
package reuse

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

const (
	// maxAge is how long other plans may rely on a refresh.
	maxAge = 30 * time.Minute
	// refreshPatience is how long a plan waits for the refresh of another, which may hang.
	refreshPatience = 10 * time.Minute
	refreshPoll     = 200 * time.Millisecond
)

// Reuser shares the refresh and the result of one root's plan with other plans. A nil Reuser shares nothing.
type Reuser struct {
	*engine.Reuse
	TF      *sandbox.Runner
	planner *planner.Planner
	unit    *terragrunt.Unit // nil unless the root is a Terragrunt unit

	key     string
	State   digest.Value
	outputs []rootconfig.RemoteOutput // the remote outputs that configure providers
}

// storedRefresh is the last full refresh of a state.
type storedRefresh struct {
	plans.Refresh

	ReadAt time.Time `json:"readAt"`
	// Outputs is a hash of the values that the providers took from remote states.
	Outputs string `json:"outputs"`
}

// mayReuse reports whether a refresh from that time is recent enough. A plan that can be applied always makes
// its own.
func (r *Reuser) mayReuse(readAt time.Time) bool {
	ownRead := r.Accepts == engine.OwnReads && readAt.After(r.Started)
	accepted := r.Accepts == engine.RecentReads || ownRead
	return accepted && r.TF.Target.PlanOnly && r.Now().Sub(readAt) < maxAge
}

// earlier returns the time of a refresh to show in the pull request's note. It is zero if this job made the
// refresh.
func (r *Reuser) earlier(readAt time.Time) time.Time {
	if readAt.After(r.Started) {
		return time.Time{}
	}
	return readAt.UTC()
}

// EarlierRead returns when the refresh that a plan skipped was made, or zero if there is nothing to show.
func (r *Reuser) EarlierRead(made planner.Plan) time.Time {
	if !made.Unrefreshed {
		return time.Time{}
	}
	return r.earlier(made.ReadAt)
}

func (r *Reuser) last(ctx context.Context) (last storedRefresh, found bool) {
	text, found := r.Cache.Get(ctx, r.key)
	return last, found && json.Unmarshal(text, &last) == nil
}

// awaitRefresh returns a stored refresh that the plan may use. If there is none, it takes a lock, so that other
// plans wait for this one's refresh until unlock is called.
func (r *Reuser) awaitRefresh(ctx context.Context, sink engine.Sink) (_ *storedRefresh, unlock func()) {
	unlock = func() {}
	if plans.StoredIn(r.State).Resources == 0 {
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
			r.TF.Secrets.Log(sink, "chant: waiting for another plan that is refreshing this state")
		}
		if exec.Wait(ctx, refreshPoll) != nil {
			break
		}
	}
	return nil, unlock
}

// planWithoutRefresh plans with -refresh=false. It discards the plan, and reports false, if it fails or may
// depend on stale values in the state.
func (r *Reuser) planWithoutRefresh(ctx context.Context, last storedRefresh, through sandbox.Proxies, name string, sink engine.Sink) (_ planner.Plan, sufficed bool, _ error) {
	r.TF.Secrets.Log(sink, "chant: planning without a refresh, because the one at "+clock(last.ReadAt)+" found no drift")
	warnings := r.TF.Warnings
	made, err := r.planner.PlanOnce(ctx, through, name, sink, "-refresh=false")
	if ctx.Err() != nil {
		return made, false, errors.Join(err, context.Cause(ctx))
	}
	if err == nil && last.Suffices(made.JSON) && last.Outputs == r.outputsIn(made.JSON) {
		made.ReadAt = last.ReadAt
		made.Unrefreshed = true
		return made, true, nil
	}
	r.TF.Secrets.Log(sink, "chant: planning again with a refresh, because the result may depend on it")
	r.TF.Warnings = warnings
	if err := errors.Join(r.TF.Private.RemoveAll(layout.SavedPlan), r.TF.RunDir.RemoveAll(name)); err != nil {
		return planner.Plan{}, false, fmt.Errorf("preparing root %s: %w", r.TF.Target.Root.Name, err)
	}
	return planner.Plan{}, false, nil
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05 UTC") }

// storeRefresh stores what a plan's refresh found, and returns the hash of the drift.
func (r *Reuser) storeRefresh(ctx context.Context, made planner.Plan) (drift string) {
	refresh := plans.RefreshOf(made.JSON, func() digest.Value {
		if !made.Schemas.IsAbsent() {
			return made.Schemas
		}
		schemas, _ := r.planner.Providers.ReadSchemas(ctx, made.Proxies) // without schemas, every difference counts as drift
		return schemas
	})
	if text, err := json.Marshal(storedRefresh{Refresh: refresh, ReadAt: made.ReadAt, Outputs: r.outputsIn(made.JSON)}); err == nil {
		r.Cache.Put(ctx, r.key, text, made.ReadAt.Add(maxAge))
	}
	return refresh.Drift
}

// outputsIn hashes the values that a plan's providers took from remote states.
func (r *Reuser) outputsIn(plan digest.Value) string {
	values := []string{r.key}
	for _, data := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		outputs := data.Get("values").Get("outputs")
		for _, read := range r.outputs {
			switch {
			case read.Address != states.WithoutKeys(tfjson.TextAt(data, "address")):
			case read.Name == "":
				values = append(values, outputs.String())
			default:
				values = append(values, outputs.Get(read.Name).String())
			}
		}
	}
	return hashOf(slices.Sorted(slices.Values(values))...)
}

// New returns the Reuser of a root's plan, or nil if the plan cannot share a refresh.
func New(settings *engine.Reuse, p *planner.Planner, u *terragrunt.Unit, readModules func() rootconfig.Modules, readState func() (digest.Value, error)) *Reuser {
	t := p.TF.Target
	refreshes := len(p.Providers.Pins) > 0 && !p.TF.IsStateless() // a refresh needs a provider and a state
	forced := t.Destroy || len(t.Replace) > 0
	if settings == nil || !refreshes || forced {
		return nil
	}
	state, err := readState()
	if err != nil { // the plan will fail too, with a clearer message
		return nil
	}
	configured := readModules().Providers()
	r := &Reuser{Reuse: settings, TF: p.TF, planner: p, unit: u, State: state, outputs: configured.Outputs}
	r.key = r.refreshKey(configured)
	return r
}

// Plan plans without a refresh if a recent one shows that it would change nothing. Otherwise it
// refreshes, and stores the result for other plans.
func (r *Reuser) Plan(ctx context.Context, through sandbox.Proxies, name string, sink engine.Sink) (planner.Plan, error) {
	last, unlock := r.awaitRefresh(ctx, sink)
	defer unlock()
	switch {
	case last != nil && last.Clean():
		if made, sufficed, err := r.planWithoutRefresh(ctx, *last, through, name, sink); sufficed || err != nil {
			return made, err
		}
	case last != nil:
		r.TF.Secrets.Log(sink, "chant: refreshing, because the refresh at "+clock(last.ReadAt)+" found differences that can change a plan")
	case r.Accepts == engine.RecentReads:
		r.TF.Secrets.Log(sink, "chant: refreshing, because no recent plan has read this state with these providers and their configuration")
	}
	started := r.Now()
	made, err := r.planner.PlanFully(ctx, through, name, sink)
	if err != nil {
		return made, err
	}
	made.ReadAt = started
	if plans.RefreshesAll(made.JSON) {
		made.Drift = r.storeRefresh(ctx, made)
	}
	return made, nil
}
