package reuse

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/remotestate"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// storedPlan is the masked result of a plan. It has no plan file and no object IDs.
type storedPlan struct {
	ReadAt time.Time `json:"readAt"`
	// Drift is what its refresh found. A later refresh that finds something else outdates the plan.
	Drift string       `json:"drift"`
	Reads []storedRead `json:"reads"`

	Document  json.RawMessage         `json:"document"`
	NoChanges bool                    `json:"noChanges"`
	Code      plans.RunsCode          `json:"code"`
	Moves     []string                `json:"moves"`
	Outputs   map[string]storedOutput `json:"outputs"`
	Warnings  []string                `json:"warnings"`
	Details   plans.Details           `json:"details"`
	Evidence  *plans.Evidence         `json:"evidence"`
	Stored    *plans.Stored           `json:"stored"`
}

type storedOutput struct {
	Value digest.Value `json:"value,omitzero"`
	Type  digest.Value `json:"type,omitzero"`
}

// storedRead is a remote state that a plan has read: the arguments that locate it, and a hash of its outputs.
type storedRead struct {
	Arguments digest.Value `json:"arguments"`
	Outputs   string       `json:"outputs"`
}

// ReusableKey returns the key of a root's plan, or "" if something outside the key can change the result.
func (r *Reuser) ReusableKey(p engine.Planned, modules func() rootconfig.Modules, downloads []plans.Download) string {
	if r == nil || r.Source == "" || r.TF.Target.Root.Hooks.Any() || r.isDynamicUnit() {
		return ""
	}
	return r.planKey(p, modules(), downloads)
}

// ReusePlan completes p with the result that is stored under a key, if that is still valid.
func (r *Reuser) ReusePlan(ctx context.Context, key string, p engine.Planned, sink engine.Sink) (_ engine.Planned, reused bool) {
	if key == "" {
		return p, false
	}
	var stored storedPlan
	text, found := r.Cache.Get(ctx, key)
	if !found || json.Unmarshal(text, &stored) != nil || !r.mayReuse(stored.ReadAt) {
		return p, false
	}
	if last, found := r.last(ctx); found && last.ReadAt.After(stored.ReadAt) && last.Drift != stored.Drift {
		return p, false
	}
	doc, err := changeset.Parse(stored.Document)
	if err != nil || len(doc.Members) != 1 || !r.remoteStatesUnchanged(ctx, key, stored.Reads) {
		return p, false
	}
	r.TF.Secrets.Log(sink, "chant: reusing the plan that read the cloud at "+clock(stored.ReadAt)+", because its inputs and its state are the same")
	p = stored.complete(p, doc)
	p.Stored.Objects = plans.StoredIn(r.State).Objects
	p.Details.CloudReadAt = r.earlier(stored.ReadAt)
	return p, true
}

// TextKey returns the key of a plan's text. It includes the digest, because a later plan with the same key may
// have found drift.
func TextKey(key string, p engine.Planned) string {
	if key == "" {
		return ""
	}
	return key + " " + p.Part.Member.PlanDigest.Hex()
}

func (s storedPlan) complete(p engine.Planned, doc *changeset.Document) engine.Planned {
	name := doc.Members[0].Member
	outputs := map[string]engine.Output{}
	for name, o := range s.Outputs {
		outputs[name] = engine.Output{Value: o.Value, Type: o.Type}
	}
	return engine.Planned{
		Target: p.Target, Engine: p.Engine, State: p.State, Reused: true,
		Part:      changeset.Part{Member: doc.Members[0], Entries: doc.EntriesOf(name), SideEffects: doc.SideEffectsOf(name), Inexact: doc.InexactOf(name)},
		NoChanges: s.NoChanges, Code: s.Code, Moves: s.Moves, Outputs: outputs,
		Warnings: s.Warnings, Details: s.Details, Evidence: s.Evidence, Stored: s.Stored,
	}
}

// remoteStatesUnchanged reads the remote states of a stored plan again, and reports whether their outputs are the same.
func (r *Reuser) remoteStatesUnchanged(ctx context.Context, key string, stored []storedRead) bool {
	if len(stored) == 0 {
		return true
	}
	reads := make([]remotestate.Read, len(stored))
	for i, read := range stored {
		reads[i].Attributes = read.Arguments
	}
	now, err := r.planner.Remotes.ReadAgain(ctx, reads)
	for i, read := range stored {
		if err != nil || read.Outputs != hashOf(key, now[tfjson.RemoteStateAddress+"s"+strconv.Itoa(i)].String()) {
			return false
		}
	}
	return true
}

// StorePlan stores a plan's result for later plans with the same key, unless it cannot be repeated.
func (r *Reuser) StorePlan(ctx context.Context, key string, p engine.Planned, made planner.Plan) {
	if key == "" || HasOutsideInput(made.JSON, p.Code) {
		return
	}
	reads, storable := r.storableReads(key, made)
	p = r.Mask(p)
	doc, err := changeset.Compose([]changeset.Part{p.Part}, "cache")
	if err != nil || !storable {
		return
	}
	stored := storedPlan{
		ReadAt: made.ReadAt, Drift: made.Drift, Reads: reads, Document: doc.JSON(), NoChanges: p.NoChanges, Code: p.Code, Moves: p.Moves,
		Outputs: map[string]storedOutput{}, Warnings: p.Warnings, Details: p.Details, Evidence: p.Evidence, Stored: p.Stored,
	}
	for name, o := range p.Outputs {
		stored.Outputs[name] = storedOutput{o.Value, o.Type}
	}
	if text, err := json.Marshal(stored); err == nil {
		r.Cache.Put(ctx, key, text, made.ReadAt.Add(maxAge))
	}
}

// HasOutsideInput reports whether a plan ran a program, or read a state in a way that cannot be repeated.
func HasOutsideInput(plan digest.Value, code plans.RunsCode) bool {
	readsState := func(r digest.Value) bool { return tfjson.TextAt(r, "type") == "tfe_outputs" }
	return len(code.External) > 0 || slices.ContainsFunc(secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")), readsState)
}

// storableReads returns the remote states that a plan has read, unless an argument of one may be secret.
func (r *Reuser) storableReads(key string, made planner.Plan) (stored []storedRead, storable bool) {
	isRemote := func(r digest.Value) bool { return tfjson.TextAt(r, "type") == "terraform_remote_state" }
	if !slices.ContainsFunc(secrets.Resources(made.JSON.Get("prior_state").Get("values").Get("root_module")), isRemote) {
		return nil, true
	}
	reads, err := remotestate.PlannedReads(made.File, "")
	if err != nil || len(reads) == 0 { // the plan is encrypted
		return nil, false
	}
	for _, read := range reads {
		config := read.Dynamic("config")
		if safefile.Within(r.TF.Scratch, tfjson.TextAt(config, "path")) { // an overlay, which is part of the key
			continue
		}
		arguments := digest.ObjectOf(map[string]digest.Value{
			"backend": read.Attributes.Get("backend"), "workspace": read.Attributes.Get("workspace"),
			"config": read.Attributes.Get("config"), "defaults": read.Attributes.Get("defaults"),
		})
		if text := arguments.String(); !secrets.OnlyLocates(config) || r.TF.Secrets.Mask(text) != text {
			return nil, false
		}
		stored = append(stored, storedRead{arguments, hashOf(key, read.Dynamic("outputs").String())})
	}
	return stored, true
}
