package cfn

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// argument is what a parent passes to one parameter of a child, in each of the parent's evaluators.
type argument struct {
	before, after, exact value
	changes              bool
}

// bindArguments prepares the evaluators of the nested stack id. They follow the parent's expressions,
// because a child's change set has no value for one that refers to a resource.
func (d *diff) bindArguments(id string) error {
	p := d.parent
	before := argumentsOf(p.before.member(resourcesKey, id))
	after := argumentsOf(p.after.member(resourcesKey, id))
	exact := argumentsOf(p.exact.member(resourcesKey, id))
	if err := d.source.checkArguments(p.source.at(resourcesKey, id), after); err != nil {
		return err
	}
	pseudo := pseudoParameters(d.where.Partition, d.where.Region, d.where.AccountID, d.live.name())
	if !d.live.deployed() {
		delete(pseudo, refStackName) // CloudFormation generates a new child's name
	}
	deployed := resolved(d.live.Parameters)
	d.before = newEvaluator(d.previous, deployed, pseudo).mark(nil, d.secrecy.secret)
	d.after = newEvaluator(d.next, deployed, pseudo)
	d.exact = newEvaluator(d.next, deployed, pseudo)
	for _, name := range d.source.parameters().Keys() {
		a := argument{before: d.previous.given(before, name), after: d.source.given(after, name), exact: d.source.given(exact, name)}
		a.changes = !d.live.deployed() || !same(a.before, a.after) || p.mayChange(a.after)
		if calls(a.after, fnUnknown) {
			if use := d.source.structuralUse(name); use != "" || d.source.inlinesParameters() || isSSM(d.source.parameters().Get(name)) {
				return noPreview("the parameter " + name + " of " + d.source.file + " is not known yet, and decides more than a value")
			}
			d.unknown = append(d.unknown, name)
		}
		if p.defers(argumentOf(p.next.Get(resourcesKey).Get(id), name)) {
			d.deferred = append(d.deferred, name)
		}
		d.bindValue(name, a)
		d.bindSecret(name, a)
	}
	d.readsSecrets = d.readsSecrets || len(d.secrecy.secret) > 0
	d.inlinedSecrets = d.readsSecrets && (d.source.inlinesParameters() || d.live.original.inlinesParameters())
	return nil
}

// given returns a parameter's argument, or else its default.
func (t *template) given(arguments value, name string) value {
	if v := arguments.Get(name); !v.IsNull() {
		return v
	}
	return t.parameters().Get(name).Get("Default")
}

// bindValue gives a nested stack's parameter the value of its argument. If the argument does not change and cannot be
// resolved here, the parameter keeps its deployed value.
func (d *diff) bindValue(name string, a argument) {
	next := a.exact
	if dynamicReference.MatchString(a.before.String()) { // use the reference: the deployed value may be the secret
		d.before.bind(name, inParent(a.before))
	}
	stored := d.storedValues()[name]
	switch lookedUp := isSSM(d.source.parameters().Get(name)); {
	case stored != "":
		next = digest.StringOf(stored)
	case lookedUp && a.changes:
		next = join("", []value{digest.StringOf("{{resolve:ssm:"), next, digest.StringOf("}}")})
	case dynamicReference.MatchString(next.String()):
	case !a.changes && (lookedUp || !isText(next)):
		return
	}
	d.after.bind(name, inParent(next))
	d.exact.bind(name, inParent(next))
}

func (d *diff) bindSecret(name string, a argument) {
	if !slices.Contains(d.source.noEcho(), name) && !slices.Contains(d.secrecy.secret, name) && !calls(a.before, fnSecret) && !calls(a.after, fnSecret) {
		return
	}
	d.readsSecrets = true
	d.before.refs[name] = secretMarker(name, false)
	d.after.refs[name] = secretMarker(name, a.changes)
	switch {
	case calls(a.after, fnUnknown):
		d.after.refs[name] = call(fnUnknown, d.after.refs[name])
	case !isText(a.exact) || dynamicReference.MatchString(text(a.exact)): // the exact value is unknown or masked
		d.exact.refs[name] = d.after.refs[name]
	}
}

// inParent renames the resources in a parent's expression, so that they are not taken for the child's.
func inParent(v value) value {
	if name, _ := function(v); name == fnRef || name == fnGetAtt {
		r := referencesIn(v)[0]
		r.name = "parent" + separator + r.name
		return r.value()
	}
	return mapChildren(v, inParent)
}

// storedValues returns the parameters that the service read from Parameter Store.
func (d *diff) storedValues() map[string]string {
	values := map[string]string{}
	for _, p := range d.set.parameters {
		if p.ParameterKey != nil && p.ResolvedValue != nil {
			values[*p.ParameterKey] = *p.ResolvedValue
		}
	}
	return values
}

// visitOffline calls visit for a template and each descendant, with the parameters that the files decide.
func (s step) visitOffline(e *evaluator, prefix string, visit func(prefix string, e *evaluator)) {
	visit(prefix, e)
	for _, id := range keysOf(e.children, nil) {
		resource := e.member(resourcesKey, id)
		if resource.IsAbsent() {
			continue
		}
		child := e.children[id]
		values := map[string]string{}
		for _, name := range child.parameters().Keys() {
			if v := child.given(argumentsOf(resource), name); isText(v) {
				values[name] = text(v)
			}
		}
		inner := s.offline(child, values)
		delete(inner.refs, refStackName)
		s.visitOffline(inner, prefix+id+separator, visit)
	}
}
