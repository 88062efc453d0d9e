package cfn

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

const standInText = "chantunknown"

func noPreview(reason string) error { return fmt.Errorf("%w: %s", kinds.ErrNoPreview, reason) }

// standIns gives each unknown parameter a value, and turns each unknown import into such a parameter.
func (c *client) standIns(d *diff, reads []project.Read) error {
	if len(reads) == 0 {
		return nil
	}
	if d.next.inlinesParameters() {
		return noPreview("AWS::LanguageExtensions needs the real values")
	}
	current := resolved(d.live.Parameters)
	var imported, nested []string
	for _, s := range d.live.all() {
		imported = append(imported, c.offline(s.processed, resolved(s.Parameters)).imports()...)
	}
	c.visitOffline(c.offline(d.next, d.next.parameterValues(c.Inputs)), "", func(prefix string, e *evaluator) {
		if prefix != "" {
			nested = append(nested, e.reads()...)
		}
	})
	for _, read := range reads {
		name := read.Path[1]
		if read.Path[0] == kinds.ImportPath {
			if slices.Contains(imported, name) { // already imported, so CloudFormation will not let it change
				continue
			}
			if slices.Contains(nested, name) {
				return noPreview("a nested stack imports " + name + ", which is not known yet")
			}
			name = "ChantImport" + strconv.Itoa(len(d.unknown))
			d.next = c.offline(d.next, d.next.parameterValues(c.Inputs)).replaceImport(read.Path[1], name)
		}
		if use := d.next.structuralUse(name); use != "" {
			return noPreview(read.Path[1] + " is not known yet, and is used in " + use)
		}
		standIn, ok := standInFor(d.next.parameters().Get(name), current[name])
		if !ok {
			return noPreview("no stand-in meets the type and constraints of the parameter " + name)
		}
		c.Inputs[name], d.unknown = digest.StringOf(standIn), append(d.unknown, name)
	}
	return nil
}

// structuralUse names a place where a parameter decides more than a value, or returns "".
func (t *template) structuralUse(parameter string) string {
	places := fields{
		conditionsKey: t.Get(conditionsKey), "Rules": t.Get("Rules"), "an export's name": mapChildren(t.Get(outputsKey), exportOf),
		fnFindInMap: digest.ArrayOf(argsOf(t.value, fnFindInMap)...), fnImport: digest.ArrayOf(argsOf(t.value, fnImport)...),
		fnStackOutput: digest.ArrayOf(argsOf(t.value, fnStackOutput)...),
	}
	for _, place := range keysOf(places, nil) {
		if refersTo(places[place], parameter) {
			return place
		}
	}
	return ""
}

// standInFor returns a valid value other than the current one, which would show no change.
func standInFor(declared value, current string) (string, bool) {
	if strings.Contains(typeOf(declared), "AWS::") { // CloudFormation checks that such a value exists
		return "", false
	}
	candidates := items(declared.Get("AllowedValues"))
	if len(candidates) == 0 {
		candidates = items(listOf([]string{standInText, strings.Repeat(standInText, 4), "192.0.2.0/24", "1", "2"}))
		candidates = append(candidates, declared.Get("Default"), declared.Get("MinValue"), declared.Get("MaxValue"))
	}
	for _, v := range candidates {
		s := text(v)
		if isList(declared) { // eight items, so that a typical Fn::Select succeeds
			s += strings.Repeat(","+s, 7)
		}
		if isText(v) && s != current && allows(declared, text(v)) {
			return s, true
		}
	}
	return "", false
}

func allows(declared value, s string) bool {
	within := func(n float64, limit string) bool {
		low, noLow := strconv.ParseFloat(text(declared.Get("Min"+limit)), 64)
		high, noHigh := strconv.ParseFloat(text(declared.Get("Max"+limit)), 64)
		return (noLow != nil || n >= low) && (noHigh != nil || n <= high)
	}
	if strings.Contains(typeOf(declared), "Number") {
		n, err := strconv.ParseFloat(s, 64)
		return err == nil && within(n, "Value")
	}
	pattern := text(declared.Get("AllowedPattern"))
	matches, _ := regexp.MatchString("^(?:"+pattern+")$", s) // false for syntax that only Java has
	return (pattern == "" || matches) && within(float64(len(s)), "Length")
}

// replaceImport returns a copy of the template that has a parameter in place of an import.
func (e *evaluator) replaceImport(export, parameter string) *template {
	var replace func(value) value
	replace = func(v value) value {
		if name, arg := function(v); name == fnImport && text(e.eval(stringScalars(arg))) == export ||
			name == fnStackOutput && outputLink(e.eval(stringScalars(arg))) == export {
			return call(fnRef, digest.StringOf(parameter))
		}
		return mapChildren(v, replace)
	}
	sections, parameters := fieldsOf(replace(e.typed)), fieldsOf(e.typed.Get(parametersKey))
	parameters[parameter] = digest.ObjectOf(fields{"Type": digest.StringOf("String")})
	sections[parametersKey] = digest.ObjectOf(parameters)
	replaced := *e.template
	replaced.rewrite(digest.ObjectOf(sections))
	return &replaced
}

// named returns the template's body for a plan under a temporary stack name. Where it matters, AWS::StackName is replaced
// with the real name, so that the resources are the same.
func (t *template) named(stack string) string {
	deciding := digest.ArrayOf(append(argsOf(t.value, fnFindInMap), append(argsOf(t.value, fnImport), t.Get(conditionsKey), t.Get("Rules"))...)...)
	body := strings.NewReplacer(`{"Ref":"AWS::StackName"}`, strconv.Quote(stack), "${AWS::StackName}", stack).Replace(t.typed.String())
	if refersTo(deciding, refStackName) || refersTo(digest.ArrayOf(argsOf(t.value, fnStackOutput)...), refStackName) {
		return body
	}
	// Use the real name for other uses too, because CloudFormation validates resource names. Not with a transform: SAM
	// derives logical IDs from the text.
	if refersTo(t.value, refStackName) && len(t.transforms()) == 0 && len(body) <= max(maxBody, len(t.body)) {
		return body
	}
	return t.body
}
