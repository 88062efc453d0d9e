package cfn

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// evaluator resolves a template as far as parameters and exports allow. Other calls stay as
// they are. Its results are shown and compared, and never deployed.
type evaluator struct {
	*template

	refs, exports, stackOutputs, conditions fields
	attributes                              map[reference]value // the outputs of nested stacks
}

func newEvaluator(t *template, parameters, pseudo map[string]string) *evaluator {
	e := &evaluator{template: t, refs: fields{"AWS::NoValue": {}}, conditions: fields{}, attributes: map[reference]value{}}
	for name, s := range pseudo {
		e.refs[name] = digest.StringOf(s)
	}
	for name, s := range parameters {
		e.bind(name, digest.StringOf(s))
	}
	return e
}

// bind gives a parameter a value.
func (e *evaluator) bind(name string, v value) {
	if isText(v) && isList(e.parameters().Get(name)) {
		v = mapChildren(listOf(strings.Split(text(v), ",")), func(v value) value { return digest.StringOf(strings.TrimSpace(text(v))) })
	}
	e.refs[name] = v
}

func pseudoParameters(partition, region, account, stack string) map[string]string {
	return map[string]string{"AWS::Partition": partition, "AWS::Region": region, "AWS::AccountId": account, refStackName: stack}
}

// offline evaluates the names of exports and imports without credentials.
func (s step) offline(t *template, parameters map[string]string) *evaluator {
	e := newEvaluator(t, parameters, pseudoParameters("${AWS::Partition}", cmp.Or(s.Region, "${AWS::Region}"), "${AWS::AccountId}", s.Stack))
	for name, declared := range fieldsOf(t.parameters()) {
		if isSSM(declared) {
			delete(e.refs, name)
		}
	}
	return e
}

// mark replaces unknown and NoEcho parameters by markers.
func (e *evaluator) mark(unknown, secret []string) *evaluator {
	for _, name := range secret {
		e.refs[name] = secretMarker(name, false)
	}
	for _, name := range unknown {
		if !slices.Contains(secret, name) {
			e.refs[name] = digest.StringOf(name)
		}
		e.refs[name] = call(fnUnknown, e.refs[name])
	}
	return e
}

// section evaluates the resources or outputs whose condition is not known to be false.
func (e *evaluator) section(key string) fields {
	all := fields{}
	for _, name := range e.Get(key).Keys() {
		if v := e.member(key, name); !v.IsAbsent() {
			all[name] = v
		}
	}
	return all
}

// member evaluates one resource or output. The result is absent if its condition is false.
func (e *evaluator) member(key, name string) value {
	v := e.Get(key).Get(name)
	if e.condition(text(v.Get(fnCondition))).Equal(digest.BoolOf(false)) {
		return value{}
	}
	return e.eval(v)
}

// used evaluates everything that is deployed.
func (e *evaluator) used() value {
	return digest.ArrayOf(digest.ObjectOf(e.section(resourcesKey)), digest.ObjectOf(e.section(outputsKey)), e.eval(e.Get("Globals")))
}

// imports lists the imported names that are not among e.exports.
func (e *evaluator) imports() (names []string) {
	for _, arg := range argsOf(e.used(), fnImport) {
		if isText(arg) && !slices.Contains(names, text(arg)) {
			names = append(names, text(arg))
		}
	}
	return names
}

// reads lists the imports and the outputs of other stacks, as kinds.Links names them.
func (e *evaluator) reads() []string {
	names := e.imports()
	for _, arg := range argsOf(e.used(), fnStackOutput) {
		if name := outputLink(arg); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func (e *evaluator) condition(name string) value {
	if _, seen := e.conditions[name]; !seen {
		e.conditions[name] = digest.StringOf(name) // ends a cycle
		if v := e.Get(conditionsKey).Get(name); !v.IsAbsent() {
			e.conditions[name] = e.eval(v)
		}
	}
	return e.conditions[name]
}

func (e *evaluator) eval(v value) value {
	if name := text(v.Get(fnCondition)); v.Len() == 1 && !e.Get(conditionsKey).Get(name).IsAbsent() {
		return e.condition(name)
	}
	name, arg := function(v)
	switch name {
	case "":
		return mapChildren(v, e.eval)
	case fnRef:
		if known, ok := e.refs[text(arg)]; ok {
			return known
		}
	case fnGetAtt:
		if known, ok := e.attributes[referenceTo(arg)]; ok {
			return known
		}
	case fnSub:
		return join("", items(e.eval(digest.ArrayOf(subParts(arg)...))))
	case "Fn::If":
		condition := e.condition(text(arg.At(0)))
		switch truth, known := condition.Bool(); {
		case !known:
			return call(name, digest.ArrayOf(condition, e.argument(arg.At(1)), e.argument(arg.At(2))))
		case truth:
			return e.eval(arg.At(1))
		}
		return e.eval(arg.At(2))
	}
	arg = e.argument(arg)
	if result := e.apply(name, arg); !result.IsAbsent() {
		return result
	}
	return call(name, arg)
}

// argument is eval where position matters, so AWS::NoValue becomes null.
func (e *evaluator) argument(v value) value {
	if v.Kind() == digest.Array {
		return mapChildren(v, e.argument)
	}
	if v = e.eval(v); v.IsAbsent() {
		return digest.NullValue()
	}
	return v
}

// apply returns a function's result, which is absent if the arguments do not decide it.
func (e *evaluator) apply(name string, arg value) value {
	a, b := arg.At(0), arg.At(1)
	index, notIndex := strconv.Atoi(text(a))
	switch {
	case name == fnImport:
		return e.exports[text(arg)]
	case name == fnStackOutput:
		return e.stackOutputs[arg.String()]
	case name == fnGetAtt && isText(arg):
		return call(name, listOf(strings.SplitN(text(arg), ".", 2)))
	case name == fnFindInMap:
		return e.Get("Mappings").Get(text(a)).Get(text(b)).Get(text(arg.At(2)))
	case name == fnJoin && isText(a) && b.Kind() == digest.Array:
		return join(text(a), slices.DeleteFunc(items(b), value.IsNull))
	case name == "Fn::Split" && isText(a) && isText(b):
		return listOf(strings.Split(text(b), text(a)))
	case name == "Fn::Select" && notIndex == nil && index >= 0 && b.Kind() == digest.Array:
		return b.At(index)
	case name == "Fn::Equals" && isText(a) && isText(b) && !strings.Contains(arg.String(), "${AWS::"):
		return digest.BoolOf(a.Equal(b))
	case name == "Fn::Not" && a.Kind() == digest.Bool:
		return digest.BoolOf(a.Equal(digest.BoolOf(false)))
	case name == "Fn::And" || name == "Fn::Or":
		return logic(name == "Fn::Or", items(arg))
	}
	return value{}
}

// logic evaluates Fn::Or if decisive is true, and Fn::And otherwise. The result is absent if the operands do not decide
// it.
func logic(decisive bool, operands []value) value {
	switch {
	case slices.ContainsFunc(operands, digest.BoolOf(decisive).Equal):
		return digest.BoolOf(decisive)
	case slices.ContainsFunc(operands, func(v value) bool { return v.Kind() != digest.Bool }):
		return value{}
	}
	return digest.BoolOf(!decisive)
}

// join merges adjacent strings, so that equal values written with Fn::Sub and Fn::Join compare equal.
func join(separator string, parts []value) value {
	var merged []value
	add := func(v value) {
		if last := len(merged) - 1; last >= 0 && isText(v) && isText(merged[last]) {
			merged[last] = digest.StringOf(text(merged[last]) + text(v))
		} else if !isText(v) || text(v) != "" {
			merged = append(merged, v)
		}
	}
	for i, part := range parts {
		if i > 0 {
			add(digest.StringOf(separator))
		}
		add(part)
	}
	switch len(merged) {
	case 0:
		return digest.StringOf("")
	case 1:
		return merged[0]
	}
	return call(fnJoin, digest.ArrayOf(digest.StringOf(""), digest.ArrayOf(merged...)))
}
