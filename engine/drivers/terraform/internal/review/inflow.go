package review

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/overlay"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Inflow has the values that one root's plan got from other roots, through variables or remote states.
type Inflow struct {
	engine.Inflow

	// Config returns nil if the root's references cannot be followed.
	Config func() *origins.Config
	// Reads has the values of each terraform_remote_state block, by its address and then by that of the instance.
	Reads map[string]map[string]digest.Value
	// deferred are the blocks that Terraform reads only during the apply.
	deferred []string
}

// NewInflow reads a root's remote states from a plan, in which its addresses start with prefix.
func NewInflow(t engine.Target, plan digest.Value, prefix string, config func() *origins.Config) Inflow {
	f := Inflow{Config: config, Reads: map[string]map[string]digest.Value{}}
	switch {
	case t.Inflow != nil:
		f.Inflow = *t.Inflow
	case len(t.Secrets) > 0:
		f.Outputs = []engine.Received{{Secrecy: engine.Secret}}
	}
	ownRead := func(r digest.Value) (instance string, is bool) {
		instance, isOwn := strings.CutPrefix(tfjson.TextAt(r, "address"), prefix)
		return instance, isOwn && tfjson.TextAt(r, "type") == "terraform_remote_state" && overlay.WithoutCopies(instance) == instance
	}
	for _, r := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		if instance, is := ownRead(r); is {
			f.addRead(instance, r.Get("values"))
		}
	}
	for _, r := range tfjson.Items(plan.Get("resource_changes")) {
		if instance, is := ownRead(r); is && r.Get("change").Get("actions").String() == `["read"]` {
			f.deferred = append(f.deferred, states.WithoutKeys(instance))
		}
	}
	return f
}

func (f Inflow) addRead(instance string, values digest.Value) {
	block := states.WithoutKeys(instance)
	if f.Reads[block] == nil {
		f.Reads[block] = map[string]digest.Value{}
	}
	f.Reads[block][instance] = values
}

func entersAnywhere(r engine.Received) bool { return r.State == "" && len(r.Path) == 0 }

func entersAt(r engine.Received, variable string) bool {
	return len(r.Path) > 0 && r.Path[0] == variable
}

// outputsOf returns the outputs that a reference to a remote state reads: the one that it names, or all.
func (f Inflow) outputsOf(in origins.Input) (names []string) {
	if in.Output != "" {
		return []string{in.Output}
	}
	for _, read := range f.Reads[in.State] {
		names = append(names, read.Get("outputs").Keys()...)
	}
	return names
}

// SecrecyOf returns the secrecy of a remote state's output. known is false unless a root of the project declares
// the output.
func (f Inflow) SecrecyOf(state, output string) (_ engine.Secrecy, known bool) {
	i := slices.IndexFunc(f.Outputs, func(r engine.Received) bool { return r.State == state && r.Output == output })
	if i < 0 {
		return engine.Secret, false
	}
	return f.Outputs[i].Secrecy, true
}

func (f Inflow) hasSecret(state string, outputs []string) bool {
	return slices.ContainsFunc(outputs, func(output string) bool {
		secrecy, _ := f.SecrecyOf(state, output)
		return secrecy == engine.Secret
	})
}

// isSecret reports whether an input may hold another root's secret. A remote state's output counts as secret unless it is
// known not to be.
func (f Inflow) isSecret(in origins.Input) bool {
	if in.State != "" {
		return f.hasSecret(in.State, f.outputsOf(in))
	}
	return slices.ContainsFunc(f.Outputs, func(r engine.Received) bool { return r.Secrecy == engine.Secret && entersAt(r, in.Variable) })
}

// allExposed treats every value as derived from a secret, for a root whose references cannot be followed.
func allExposed() plans.Exposures {
	return plans.Exposures{
		Attribute: func(digest.Value, string) plans.Exposure { return plans.BothExposed },
		Output:    func(string) plans.Exposure { return plans.BothExposed },
		Imports:   true,
	}
}

// Exposures says which values of the plan may derive from another root's secret. state is the one before the
// plan, and may be absent.
func (f Inflow) Exposures(state digest.Value) plans.Exposures {
	untraced := slices.ContainsFunc(f.Outputs, func(r engine.Received) bool { return r.Secrecy == engine.Secret && entersAnywhere(r) })
	if untraced || f.Config() == nil {
		return allExposed()
	}
	derived := f.Config().Derived(f.isSecret)
	harmless := f.withoutOldSecrets(state, derived)
	attribute := func(resource digest.Value, name string) plans.Exposure {
		address := states.WithoutKeys(tfjson.TextAt(resource, "address"))
		change := resource.Get("change")
		isNew := change.Get("before").IsNull() || !change.Get("importing").IsNull()
		stored := address
		if previous := tfjson.TextAt(resource, "previous_address"); previous != "" && !hasKey(harmless, address) {
			stored = states.WithoutKeys(previous)
		}
		switch {
		case derived.Attribute(address, name):
			return plans.BothExposed
		case isNew || harmless[stored]:
			return plans.NotExposed
		case derived.Sets(address, name):
			return plans.OldExposed
		}
		return plans.BothExposed // the new value may be the old one
	}
	output := func(name string) plans.Exposure {
		if derived.Output(name) {
			return plans.BothExposed
		}
		return plans.OldExposed // a state does not record what an output was made of
	}
	return plans.Exposures{Attribute: attribute, Output: output, Imports: derived.Imports()}
}

func hasKey(m map[string]bool, key string) bool {
	_, has := m[key]
	return has
}

// withoutOldSecrets reports, for each resource of a state, whether no secret can have reached it in earlier applies. It
// follows the dependencies that the state lists, because the code of those applies may have changed.
func (f Inflow) withoutOldSecrets(state digest.Value, derived *origins.Derived) map[string]bool {
	harmless := map[string]bool{}
	isSecretVariable := func(r engine.Received) bool { return r.Secrecy == engine.Secret && r.State == "" }
	if f.SecretVariables || slices.ContainsFunc(f.Outputs, isSecretVariable) {
		return harmless
	}
	dependencies := map[string][]string{}
	outputs := map[string][]string{}
	for _, r := range tfjson.Items(state.Get("resources")) {
		address := tfjson.StoredAddress(r)
		for _, instance := range tfjson.Items(r.Get("instances")) {
			dependencies[address] = append(dependencies[address], tfjson.Scalars(instance.Get("dependencies"))...)
			outputs[address] = append(outputs[address], instance.Get("attributes").Get("outputs").Get("value").Keys()...)
		}
	}
	mayHaveSecret := func(address string) bool {
		if strings.Contains("."+address, "."+tfjson.RemoteStateAddress) {
			names, stored := outputs[address]
			return !stored || f.hasSecret(address, names)
		}
		return derived.Attribute(address, "")
	}
	users := map[string][]string{}
	var reached []string
	for address, own := range dependencies {
		harmless[address] = true
		for _, dependency := range own {
			users[dependency] = append(users[dependency], address)
		}
	}
	for dependency, own := range users {
		if mayHaveSecret(dependency) {
			reached = append(reached, own...)
		}
	}
	for ; len(reached) > 0; reached = reached[1:] {
		if address := reached[0]; harmless[address] {
			harmless[address] = false
			reached = append(reached, users[address]...)
		}
	}
	return harmless
}
