package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Bounds on the evaluation of a template, which runs in chant's own process.
const (
	maxBytes  = 64 << 20 // of all intermediate values
	maxDepth  = 64       // of functions within functions
	maxTokens = 5000
	maxItems  = 10_000
	maxCopies = 800 // Azure's own limit
)

var (
	// errUnknown ends an expression that reads a resource which is about to change.
	errUnknown = errors.New("this value is known only during the apply")
	// errTooEarly is for an unknown value in a place that decides what the plan contains.
	errTooEarly   = errors.New("this value is needed before the apply, but reads a key or a resource that is not deployed yet; deploy that resource first, or use a value that does not read it")
	errNoProperty = errors.New("is not a property or index of this value; correct the expression")
)

// scope is where a value is evaluated.
type scope struct {
	*deployment

	in    *template      // whose parameters, variables and resources are visible
	loops map[string]int // by name; "" is the resource's own
	// arguments are the parameters of the user-defined function that is running, and bound those of the enclosing
	// lambdas.
	arguments, bound map[string]value
	depth            int
	// access has the keys that will be read from the value.
	access []string
	// static forbids reading resources, as in a variable.
	static bool
	// omitsNull leaves out a field whose expression is null, which is how a module leaves it unset.
	omitsNull bool
}

type locatedError struct{ error }

func (e locatedError) Unwrap() error { return e.error }

// at adds a position to an error that has none.
func at(n *project.Node, err error) error {
	if _, has := errors.AsType[locatedError](err); err == nil || has {
		return err
	}
	return locatedError{fmt.Errorf("%s:%d: %w", strings.TrimSuffix(n.File, withComments), n.Line, err)}
}

// get returns a field whatever its case, or nil.
func get(n *project.Node, name string) *project.Node {
	for _, f := range orEmpty(n).Fields {
		if strings.EqualFold(f.Name, name) {
			return f.Value
		}
	}
	return nil
}

func orEmpty(n *project.Node) *project.Node { return cmp.Or(n, &project.Node{}) }

func (s scope) spend(v value, err error) (value, error) {
	s.spent += 64 + len(v.String())
	if s.spent > maxBytes && err == nil {
		return value{}, errors.New("the template is too large once expanded; split it")
	}
	return v, err
}

func (s scope) eval(ctx context.Context, n *project.Node) (v value, err error) {
	switch {
	case n == nil:
		return v, nil
	case n.Kind == project.String:
		v, err = s.text(ctx, n.Text)
	case n.Kind == project.Object:
		v, err = s.object(ctx, n)
	case n.Kind == project.Array:
		items := make([]value, len(n.Items))
		for i, item := range n.Items {
			if items[i], err = s.eval(ctx, item); err != nil {
				return v, err
			}
		}
		v = digest.ArrayOf(items...)
	default:
		v, err = n.ToValue()
	}
	v, err = s.spend(v, err)
	return v, at(n, err)
}

// typed evaluates a field that must be known, and have a type of args.types.
func (s scope) typed(ctx context.Context, parent *project.Node, field, types string) (value, error) {
	liveReads := s.liveReads
	v, err := s.eval(ctx, get(parent, field))
	if err == nil && !s.expanded && !s.written && s.liveReads > liveReads && !hasUnknown(v) {
		s.assumptions = append(s.assumptions, assumption{s, get(parent, field), v})
	}
	if rest.Contains(v, rest.Unknown) {
		err = errTooEarly
	} else if err == nil && (args{v}).types() != types {
		err = fmt.Errorf("%q must be %s", field, map[string]string{"s": "a string", "i": "an integer", "b": "true or false"}[types])
	}
	return v, at(cmp.Or(get(parent, field), parent), err)
}

func (s scope) text(ctx context.Context, text string) (value, error) {
	e, err := parseText(text)
	if err != nil {
		return value{}, err
	}
	before := s.secretReads
	v, err := s.expr(ctx, e)
	// A listing needs only the names of fields, and may lack the credentials for their values.
	lenient := s.listing && s.expanded && ctx.Err() == nil && !errors.Is(err, kinds.ErrUnavailable)
	if errors.Is(err, errUnknown) || err != nil && lenient {
		v = str(rest.Unknown)
		err = nil
	}
	if s.secretReads > before {
		v = s.secret(v)
	}
	return v, err
}

func (s scope) object(ctx context.Context, n *project.Node) (value, error) {
	fields := map[string]value{}
	for _, f := range n.Fields {
		key, err := s.text(ctx, f.Name)
		if hasUnknown(key) && s.modular {
			return s.secret(key), nil // any of its fields may be a secret
		}
		if hasUnknown(key) {
			err = errTooEarly
		}
		if strings.EqualFold(f.Name, "copy") && f.Value.Kind == project.Array {
			for i := 0; err == nil && i < len(f.Value.Items); i++ {
				fields[orEmpty(get(f.Value.Items[i], "name")).Text], err = s.list(ctx, f.Value.Items[i])
			}
		} else if err == nil {
			fields[rest.Scalar(key)], err = s.eval(ctx, f.Value)
		}
		if err != nil {
			return value{}, err
		}
		if s.omitsNull && f.Value.Kind == project.String && fields[rest.Scalar(key)].IsNull() {
			delete(fields, rest.Scalar(key))
		}
	}
	return digest.ObjectOf(fields), nil
}

// copies returns a scope for each iteration of a copy loop.
func (s scope) copies(ctx context.Context, loop *project.Node) ([]scope, error) {
	v, err := s.typed(ctx, loop, "count", "i")
	count := args{v}.number(0)
	if err != nil || count < 0 || count > maxCopies {
		return nil, cmp.Or(err, at(loop, fmt.Errorf(`"count" must be from 0 to %d`, maxCopies)))
	}
	scopes := make([]scope, count)
	for i := range scopes {
		scopes[i] = s
		scopes[i].loops = map[string]int{"": i}
		maps.Copy(scopes[i].loops, s.loops)
		scopes[i].loops[strings.ToLower(orEmpty(get(loop, "name")).Text)] = i
	}
	return scopes, nil
}

func (s scope) list(ctx context.Context, loop *project.Node) (value, error) {
	scopes, err := s.copies(ctx, loop)
	if errors.Is(err, errTooEarly) && s.modular {
		return s.secret(str(rest.Unknown)), nil // any of its items may be a secret
	}
	items := make([]value, len(scopes))
	for i, inner := range scopes {
		if items[i], err = inner.eval(ctx, get(loop, "input")); err != nil || items[i].IsAbsent() {
			return value{}, cmp.Or(err, at(loop, errors.New(`the loop needs "input"`)))
		}
	}
	return digest.ArrayOf(items...), err
}
