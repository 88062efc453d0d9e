package arm

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// binding is a parameter, variable, output or existing resource of a template.
type binding struct {
	in            *template
	section, name string
}

// memo is the value of a binding, and whether it read a secret or a live resource.
type memo struct {
	value                 value
	secret, live, pending bool
}

// forget clears the cached values of bindings. Call it when reading a resource may give another result.
func (d *deployment) forget() {
	clear(d.memos)
	d.spent = 0
}

// once evaluates a binding, or repeats its result. Chains of modules would otherwise take exponential time.
func (d *deployment) once(b binding, evaluate func() (value, error)) (value, error) {
	m, known := d.memos[b]
	if m.pending {
		return value{}, fmt.Errorf("%s refers to itself; remove the cycle", b.name)
	}
	if !known {
		d.memos[b] = memo{pending: true}
		secretReads := d.secretReads
		liveReads := d.liveReads
		v, err := evaluate()
		if err != nil {
			delete(d.memos, b)
			return value{}, err
		}
		d.confine(v, secretReads)
		m = memo{value: v, secret: d.secretReads > secretReads, live: d.liveReads > liveReads}
		d.memos[b] = m
	}
	if m.secret {
		d.secretReads++
	}
	if m.live {
		d.liveReads++
	}
	return m.value, nil
}

// named implements the template functions parameters() and variables().
func (s scope) named(ctx context.Context, section, name string) (value, error) {
	if v, given := s.arguments[strings.ToLower(name)]; given && section == "parameters" {
		return v, nil
	}
	top := scope{deployment: s.deployment, in: s.in, static: true}
	all := get(s.in.node, section)
	return s.once(binding{s.in, section, name}, func() (value, error) {
		for _, loop := range orEmpty(get(all, "copy")).Items {
			if strings.EqualFold(orEmpty(get(loop, "name")).Text, name) {
				return top.list(ctx, loop)
			}
		}
		n := get(all, name)
		switch {
		case n == nil:
			return value{}, fmt.Errorf("%q is not among the %s; declare it, or correct the name", name, section)
		case section == "variables":
			return top.eval(ctx, n)
		}
		v, err := top.parameter(ctx, name, n)
		return v, at(n, err)
	})
}

// parameter returns a parameter's value, if it meets its constraints.
func (s scope) parameter(ctx context.Context, name string, n *project.Node) (value, error) {
	v, err := s.given(ctx, name)
	if standard := get(n, "defaultValue"); err == nil && v.IsNull() && standard != nil {
		v, err = s.eval(ctx, standard)
	}
	switch {
	case err != nil:
		return value{}, err
	case v.IsNull() && isNullable(s.in.resolve(n)):
		return digest.NullValue(), nil
	case v.IsAbsent() && s.in.via != nil:
		return v, fmt.Errorf("parameter %s has no value; give it a defaultValue, or pass it to the module", name)
	case v.IsAbsent():
		return v, fmt.Errorf(`parameter %s has no value; give it a defaultValue, or a value in the step's "parameters" file`, name)
	}
	v = s.secure(n, v)
	return v, s.in.check(name, n, v)
}

// given returns what the module, the credentials or the parameters file has for a parameter.
func (s scope) given(ctx context.Context, name string) (value, error) {
	if s.in.via != nil {
		return s.in.via.argument(ctx, name)
	}
	if secret, ok := s.supplied[strings.ToLower(name)]; ok {
		if secret == "" { // the variable's name may be the secret by mistake
			return value{}, fmt.Errorf(`the variable that "credential" names for %s is not set; add it to the plan and apply credentials, or to --pass-env`, name)
		}
		return str(secret), nil
	}
	if n := get(get(s.parameters, name), "value"); n != nil {
		return n.ToValue()
	}
	return value{}, nil
}
