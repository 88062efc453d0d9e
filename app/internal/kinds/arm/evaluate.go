package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Bounds on the evaluation of a template, which runs in chant's own process.
const (
	maxBytes  = 64 << 20 // of all intermediate values
	maxDepth  = 64       // of variables within variables
	maxTokens = 5000
	maxItems  = 10_000
	maxCopies = 800 // Azure's own limit
)

var (
	// errUnknown ends an expression that reads a resource which is about to change.
	errUnknown    = errors.New("this value is needed before the apply; do not use reference or listKeys here")
	errNoProperty = errors.New("is not a property or index of this value; correct the expression")
)

// scope is where a value is evaluated.
type scope struct {
	*deployment

	loops map[string]int // by name; "" is the resource's own
	depth int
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
	if s.spent += 64 + len(v.String()); s.spent > maxBytes && err == nil {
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
	v, err := s.eval(ctx, get(parent, field))
	if rest.Contains(v, rest.Unknown) {
		err = errors.New(errUnknown.Error()) // which no outer expression may take for an unknown value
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
	switch secret := s.secretReads > before; {
	case errors.Is(err, errUnknown) && secret:
		return s.secret(str(rest.Unknown + " secret")), nil
	case errors.Is(err, errUnknown):
		return str(rest.Unknown), nil
	case secret:
		s.secret(v)
	}
	return v, err
}

// secret remembers the strings in a value that was derived from a secret.
func (d *deployment) secret(v value) value {
	d.secrets[rest.Text(v)] = true
	for _, item := range rest.Items(v) {
		d.secret(item)
	}
	return v
}

func (s scope) object(ctx context.Context, n *project.Node) (value, error) {
	fields := map[string]value{}
	for _, f := range n.Fields {
		key, err := s.text(ctx, f.Name)
		if rest.Contains(key, rest.Unknown) {
			err = errUnknown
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
		scopes[i] = scope{s.deployment, map[string]int{"": i}, s.depth}
		maps.Copy(scopes[i].loops, s.loops)
		scopes[i].loops[strings.ToLower(orEmpty(get(loop, "name")).Text)] = i
	}
	return scopes, nil
}

func (s scope) list(ctx context.Context, loop *project.Node) (value, error) {
	scopes, err := s.copies(ctx, loop)
	items := make([]value, len(scopes))
	for i, inner := range scopes {
		if items[i], err = inner.eval(ctx, get(loop, "input")); err != nil || items[i].IsAbsent() {
			return value{}, cmp.Or(err, at(loop, errors.New(`the loop needs "input"`)))
		}
	}
	return digest.ArrayOf(items...), err
}

func (s scope) expr(ctx context.Context, e expr) (value, error) {
	if !e.literal.IsAbsent() {
		return e.literal, nil
	}
	operands := e.args
	if e.name == "if" && len(operands) == 3 {
		operands = operands[:1] // only the chosen branch is evaluated
	}
	a := make(args, len(operands))
	var unknown error
	for i, operand := range operands {
		var err error
		if a[i], err = s.expr(ctx, operand); errors.Is(err, errUnknown) || rest.Contains(a[i], rest.Unknown) {
			unknown = errUnknown // the other operands may add dependencies and secrets
		} else if err != nil {
			return value{}, err
		}
	}
	if unknown != nil {
		return value{}, unknown
	}
	if e.name == "" {
		if v := index(a[0], a[1]); !v.IsAbsent() {
			return v, nil
		}
		if strings.EqualFold(rest.Text(a[1]), "tenantId") && rest.Text(a[0].Get("id")) == "/subscriptions/"+s.subscription {
			return value{}, errors.New("subscription().tenantId is not known; set ARM_TENANT_ID in the credentials")
		}
		return value{}, fmt.Errorf("%s %w", a[1], errNoProperty)
	}
	types, _ := signature(e.name)
	var v value
	var err error
	if valid, _ := regexp.MatchString("^(?:"+types+")$", a.types()); valid {
		v, err = s.call(ctx, e, a)
	}
	if err == nil && v.IsAbsent() {
		err = fmt.Errorf("the arguments of %s are invalid or not supported; check their number, types and values", e.name)
	}
	return s.spend(v, cmp.Or(err, ctx.Err()))
}
