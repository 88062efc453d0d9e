package review

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Binder finds the outputs of other roots that reach a provider or a provisioner. A plan does not show their
// arguments, so the approval must cover these values separately.
type Binder struct {
	Inflow

	Plan   digest.Value
	Member string
	Key    plans.Key
	known  []secrets.Secret
	// IsPlain reports whether an output from outside the project is known not to be secret. read has the values of
	// its data source.
	IsPlain func(read digest.Value, output string) bool
}

// Inputs returns the hashes of those outputs, sorted by name.
func (b Binder) Inputs() []plans.Input {
	if len(b.Reads)+len(b.deferred)+len(b.Outputs) == 0 {
		return nil
	}
	all := map[string]plans.Input{}
	for _, sink := range b.sinks() {
		usedBy := b.usedBy(sink)
		for _, in := range b.inputsOf(sink, usedBy != "") {
			in.UsedBy = cmp.Or(all[in.Name].UsedBy, usedBy)
			all[in.Name] = in
		}
	}
	return slices.SortedFunc(maps.Values(all), func(x, y plans.Input) int { return cmp.Compare(x.Name, y.Name) })
}

// sinks returns the providers and provisioners with their inputs. If references cannot be followed, it returns
// one sink that gets every input.
func (b Binder) sinks() []origins.Sink {
	if b.Config() != nil {
		return b.Config().Sinks(b.opens())
	}
	var sink origins.Sink
	for _, state := range append(slices.Collect(maps.Keys(b.Reads)), b.deferred...) {
		sink.Inputs = append(sink.Inputs, origins.Input{State: state})
	}
	for _, r := range b.Outputs {
		if len(r.Path) > 0 {
			sink.Inputs = append(sink.Inputs, origins.Input{Variable: r.Path[0]})
		}
	}
	return []origins.Sink{sink}
}

// opens returns a function that reports whether the apply computes an attribute, or with "" any attribute.
func (b Binder) opens() func(address, attribute string) bool {
	byAddress := map[string][]write{}
	for _, c := range writesOf(b.Plan) {
		byAddress[c.address] = append(byAddress[c.address], c)
	}
	return func(address, attribute string) bool {
		return slices.ContainsFunc(byAddress[address], func(c write) bool { return c.leavesOpen(attribute) })
	}
}

// usedBy describes a sink for the reviewer, or returns "" if the apply does not run it.
func (b Binder) usedBy(sink origins.Sink) string {
	if sink.Resource != "" {
		// A provisioner that runs at a destroy can refer only to its own resource.
		runs := func(r digest.Value) bool {
			return createsObject(r) && states.WithoutKeys(tfjson.TextAt(r, "address")) == sink.Resource
		}
		if slices.ContainsFunc(tfjson.Items(b.Plan.Get("resource_changes")), runs) {
			return "a provisioner of `" + sink.Resource + "`"
		}
		return ""
	}
	switch {
	case !b.callsProvider(sink.Provider):
		return ""
	case sink.Provider == "":
		return "configuration that chant cannot read"
	}
	return "the provider `" + sink.Provider + "`"
}

func createsObject(resource digest.Value) bool {
	return slices.Contains(tfjson.Scalars(resource.Get("change").Get("actions")), "create")
}

// callsProvider reports whether the apply has work for a provider, or for any if the plan does not know its name.
func (b Binder) callsProvider(local string) bool {
	var sources []string
	for _, config := range tfjson.Items(b.Plan.Get("configuration").Get("provider_config")) {
		if source := tfjson.TextAt(config, "full_name"); tfjson.TextAt(config, "name") == local && source != "" {
			sources = append(sources, source)
		}
	}
	calls := func(r digest.Value) bool {
		idle := r.Get("change").Get("actions").String() == `["no-op"]` && r.Get("change").Get("importing").IsNull()
		matches := len(sources) == 0 || slices.Contains(sources, tfjson.TextAt(r, "provider_name"))
		return matches && !idle
	}
	return b.Plan.Get("action_invocations").Len() > 0 || slices.ContainsFunc(tfjson.Items(b.Plan.Get("resource_changes")), calls)
}

// inputsOf returns the inputs of a provider or provisioner. If the apply does not run it, it still returns those from
// the project's own roots, so that an approved value counts for a later plan that does.
func (b Binder) inputsOf(sink origins.Sink, runs bool) (inputs []plans.Input) {
	for _, r := range b.Outputs {
		reaches := func(in origins.Input) bool { return in.State == "" && entersAt(r, in.Variable) }
		untraced := entersAnywhere(r) && r.Name != ""
		if untraced || slices.ContainsFunc(sink.Inputs, reaches) {
			inputs = append(inputs, b.received(r))
		}
	}
	for _, in := range sink.Inputs {
		ofProject := slices.ContainsFunc(b.Outputs, func(r engine.Received) bool { return r.State == in.State })
		if in.State != "" && (runs || ofProject) {
			inputs = append(inputs, b.remote(in))
		}
	}
	return inputs
}

func (b Binder) received(r engine.Received) plans.Input {
	if r.Hash == "" {
		return plans.Input{Name: r.Name, Unknown: r.Unknown, Unread: !r.Unknown}
	}
	return b.input(r.Name, r.Hash, r.Secrecy == engine.Plain)
}

func (b Binder) remote(in origins.Input) plans.Input {
	name := place(in.State+".outputs", in.Output)
	if slices.Contains(b.deferred, in.State) {
		return plans.Input{Name: name, Unread: true}
	}
	values := map[string]digest.Value{}
	plain := true
	for instance, read := range b.Reads[in.State] {
		values[instance] = read.Get("outputs")
		if in.Output != "" {
			values[instance] = read.Get("outputs").Get(in.Output)
		}
		for _, output := range b.outputsOf(in) {
			secrecy, known := b.SecrecyOf(in.State, output)
			if known {
				plain = plain && secrecy == engine.Plain
			} else {
				plain = plain && b.IsPlain(read, output)
			}
		}
	}
	value := digest.ObjectOf(values)
	return b.input(name, tfjson.Hash(value), plain && len(secrets.Copies(b.known)(value)) == 0)
}

// input returns a plans.Input whose hash is keyed, unless the value is known not to be secret. Every host can compare an
// unkeyed hash.
func (b Binder) input(name, hash string, plain bool) plans.Input {
	if plain {
		return plans.Input{Name: name, Hash: plans.HashPrefix + hash}
	}
	return plans.Input{Name: name, Hash: b.Key.Hash(b.Member, name, hash)}
}
