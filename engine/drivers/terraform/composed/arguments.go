package composed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Given has the sources of a member's variables. As in Terraform, a later field overrides an earlier one.
type Given struct {
	Env   []string // KEY=VALUE, of which TF_VAR_* matter
	Files []File   // variable files, in Terraform's order
	Vars  map[string]digest.Value
	Reads []Read
}

// File is a file of variables.
type File struct {
	Name string
	Text []byte
}

// Read is a value that comes from another member's output.
type Read struct {
	Call   string   // the id of its module call
	Output string   // dot path: the output, and keys in it
	Path   []string // in Vars: the variable, then keys and indexes
}

// ReadError means that a module call cannot express a Read.
type ReadError struct{ Problem string }

func (e *ReadError) Error() string { return e.Problem }

// Arguments returns the expressions of a member's module call, by variable. Each gives the value that the
// variable would have if the member were planned alone.
func (c Config) Arguments(g Given) (map[string]string, error) {
	arguments := map[string]string{}
	for _, pair := range g.Env {
		name, text, _ := strings.Cut(pair, "=")
		if name, ok := strings.CutPrefix(name, "TF_VAR_"); ok && declared(c.Variables, name) {
			expression, err := fromText(c.Variables[name], text)
			if err != nil {
				return nil, fmt.Errorf("the variable %s of the environment: %w", name, err)
			}
			arguments[name] = expression
		}
	}
	for _, file := range g.Files {
		if err := c.fromFile(file, arguments); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.Vars)) {
		if g.Vars[name].IsAbsent() || slices.ContainsFunc(g.Reads, func(r Read) bool { return r.Path[0] == name }) {
			continue
		}
		expression, err := c.fromValue(name, g.Vars[name])
		if err != nil {
			return nil, err
		}
		arguments[name] = expression
	}
	return arguments, c.fromReads(g, arguments)
}

// Assignments returns a variable file with a step's values, one on each line and sorted. It leaves out absent
// values.
func (c Config) Assignments(vars map[string]digest.Value) (string, error) {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if vars[name].IsAbsent() {
			continue
		}
		expression, err := c.fromValue(name, vars[name])
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&b, "%s = %s\n", name, expression)
	}
	return b.String(), nil
}

// fromValue returns the expression for a value that a step gives a variable. A string is parsed as on the
// command line, and so is any value of a variable that takes text literally. Other values become literals, so
// that a string inside them is not read as a template.
func (c Config) fromValue(name string, v digest.Value) (string, error) {
	kind, ok := c.Variables[name]
	if !ok {
		return "", fmt.Errorf("it declares no variable %s", name)
	}
	text, isText := v.Text()
	switch {
	case isText:
		expression, err := fromText(kind, text)
		if err != nil {
			return "", fmt.Errorf("the variable %s: %w", name, err)
		}
		return expression, nil
	case v.Kind() != digest.Null && kind == Primitive:
		return quote(v.String()), nil
	}
	return literal(v), nil
}

// fromText returns the expression for a variable's value from the command line or the environment.
func fromText(kind Parsing, text string) (string, error) {
	if kind == Untyped || kind == Primitive {
		return quote(text), nil
	}
	e, diags := tffiles.ParseExpression("value", text)
	if diags.HasErrors() {
		return "", errors.New(diags[0].Summary) // the detail may quote a secret
	}
	v, diags := tffiles.Value(e)
	if diags.HasErrors() {
		return "", errors.New(diags[0].Summary)
	}
	return string(hclwrite.TokensForValue(v).Bytes()), nil
}

// fromFile adds the values in a variable file. Like Terraform, it ignores undeclared variables.
func (c Config) fromFile(file File, arguments map[string]string) error {
	if strings.HasSuffix(file.Name, ".json") {
		v, err := digest.Decode(file.Text)
		if err != nil || v.Kind() != digest.Object {
			return fmt.Errorf("%s is not a JSON object: %w", file.Name, err)
		}
		for i, name := range v.Keys() {
			if declared(c.Variables, name) {
				arguments[name] = literal(v.At(i))
			}
		}
		return nil
	}
	body, diags := tffiles.Parse(file.Name, file.Text)
	if diags.HasErrors() {
		return fmt.Errorf("reading %s: %w", file.Name, diags)
	}
	attributes, diags := body.JustAttributes()
	if diags.HasErrors() {
		return fmt.Errorf("reading %s: %w", file.Name, diags)
	}
	for name, a := range attributes {
		v, diags := tffiles.Value(a.Expr)
		if diags.HasErrors() {
			return fmt.Errorf("reading %s of %s: %w", name, file.Name, diags)
		}
		if declared(c.Variables, name) {
			arguments[name] = string(hclwrite.TokensForValue(v).Bytes())
		}
	}
	return nil
}

// fromReads adds the variables that get outputs of other members. Each needs a type: a root that is planned
// alone gets outputs as text, so an untyped set or map would become a tuple or an object there.
func (c Config) fromReads(g Given, arguments map[string]string) error {
	for _, read := range g.Reads {
		name := read.Path[0]
		kind, ok := c.Variables[name]
		switch {
		case !ok:
			return &ReadError{fmt.Sprintf("it declares no variable %s, which gets the output %s", name, read.Output)}
		case kind == Untyped || kind == Any:
			return &ReadError{fmt.Sprintf("its variable %s has no type; give it one", name)}
		case kind == Primitive && len(read.Path) > 1:
			return &ReadError{fmt.Sprintf("its variable %s is not a collection, and gets the output %s within one", name, read.Output)}
		}
		t := tree{}
		for _, r := range g.Reads {
			if r.Path[0] == name {
				t = append(t, leaf{r.Path[1:], r.expression()})
			}
		}
		expression, err := t.expression(g.Vars[name])
		if err != nil {
			return &ReadError{fmt.Sprintf("its variable %s: %v", name, err)}
		}
		arguments[name] = expression
	}
	return nil
}

// expression returns the reference to the output in the generated root.
func (r Read) expression() string {
	keys := strings.Split(r.Output, ".")
	for i, key := range keys[1:] {
		keys[i+1] = "[" + quote(key) + "]"
	}
	return "module." + r.Call + "." + strings.Join(keys, "")
}

// leaf is an expression that replaces one part of a value.
type leaf struct {
	path       []string
	expression string
}

// tree has the leaves of one value.
type tree []leaf

// expression returns v as HCL, with each leaf in its place.
func (t tree) expression(v digest.Value) (string, error) {
	if len(t) == 0 {
		return literal(v), nil
	}
	for _, l := range t {
		if len(l.path) == 0 {
			if len(t) > 1 {
				return "", errors.New("two outputs set the same value")
			}
			return l.expression, nil
		}
	}
	if v.Kind() == digest.Array {
		return t.list(v)
	}
	keys := v.Keys()
	for _, l := range t {
		if !slices.Contains(keys, l.path[0]) {
			keys = append(keys, l.path[0])
		}
	}
	items := make([]string, len(keys))
	for i, key := range keys {
		item, err := t.below(key).expression(v.Get(key))
		if err != nil {
			return "", err
		}
		items[i] = quote(key) + " = " + item
	}
	return "{" + strings.Join(items, ", ") + "}", nil
}

func (t tree) list(v digest.Value) (string, error) {
	for _, l := range t {
		if i, err := strconv.Atoi(l.path[0]); err != nil || i < 0 || i >= v.Len() {
			return "", fmt.Errorf("a list of %d has no index %s", v.Len(), l.path[0])
		}
	}
	items := make([]string, v.Len())
	for i := range items {
		item, err := t.below(strconv.Itoa(i)).expression(v.At(i))
		if err != nil {
			return "", err
		}
		items[i] = item
	}
	return "[" + strings.Join(items, ", ") + "]", nil
}

func (t tree) below(key string) tree {
	var below tree
	for _, l := range t {
		if l.path[0] == key {
			below = append(below, leaf{l.path[1:], l.expression})
		}
	}
	return below
}
