package cfn

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

var (
	knownTransform = regexp.MustCompile(`^AWS::(Serverless-2016-10-31|LanguageExtensions|SecretsManager-[\d-]+)$`)
	knownFunction  = regexp.MustCompile(`^Fn::(And|Base64|Cidr|Equals|FindInMap|ForEach::.*|GetAZs|GetAtt|GetStackOutput|If|ImportValue|Join|Length|Not|Or|Select|Split|Sub|ToJsonString)$`)
	// packaged matches the properties in which the AWS and SAM command lines accept a local path.
	packaged = regexp.MustCompile(`^AWS::(Serverless::\w+\.(Code|Content|Definition|Schema)Uri|Lambda::\w+\.(Code|Content)|(AppSync|ApiGateway|ApiGatewayV2|StepFunctions)::\w+\.\w+S3Location)$`)

	dynamicReference = regexp.MustCompile(`\{\{resolve:(ssm-secure|ssm|secretsmanager):`)
	cdkAssets        = regexp.MustCompile(`cdk-\w+-(container-)?assets-`)
)

// check refuses what would deploy something that neither the repository nor the plan shows.
func (t *template) check() error {
	if t.duplicate != nil {
		return userError("%s:%d: the key %q is repeated; remove one", t.file, t.duplicate.Line, t.duplicate.Value)
	}
	resources := t.Get(resourcesKey)
	if len(resources.Keys()) == 0 {
		return userError(`%s: the template has no Resources; add one, or correct "template"`, t.at(resourcesKey))
	}
	for _, v := range t.transforms() {
		if name := cmp.Or(text(v.Get("Name")), literal(v)); !knownTransform.MatchString(name) {
			return userError("%s: the transform %s is not supported, because it can change after an approval; commit the expanded template", t.at("Transform"), name)
		}
	}
	err := t.checkFunctions(t.value, nil)
	for i, id := range resources.Keys() {
		if err == nil && !strings.HasPrefix(id, forEach) {
			err = t.checkResource(id, resources.At(i))
		}
	}
	return err
}

func (t *template) checkFunctions(v value, path []string) error {
	keys := v.Keys()
	for i, child := range items(v) {
		inner := path
		if len(keys) > 0 {
			if path == nil && keys[i] == "Rules" { // Rules have their own functions, and deploy nothing
				continue
			}
			name, isCall := strings.CutPrefix(keys[i], "Fn::")
			if keys[i] == fnTransform && text(child.Get("Name")) == "AWS::Include" {
				return userError("%s: the function Fn::Transform can include only a committed file that includes no other; set Location to its path, relative to this file", t.at(append(path, name)...))
			}
			if isCall && !knownFunction.MatchString(keys[i]) {
				return userError("%s: the function %s is not supported; correct its name, or commit the expanded template", t.at(append(path, name)...), keys[i])
			}
			if !isCall {
				inner = append(slices.Clip(path), name)
			}
		}
		if err := t.checkFunctions(child, inner); err != nil {
			return err
		}
	}
	return nil
}

func (t *template) checkResource(id string, resource value) error {
	typ := typeOf(resource)
	switch {
	case typ == "":
		return userError("%s: the resource %s needs a Type that is a string; add one, or commit the expanded template", t.at(resourcesKey, id), id)
	case isNested(resource) && t.children[id] == nil:
		return userError("%s: %s (%s) has a template outside the repository, which can change after an approval; commit it, and set %s to its path, relative to this file",
			t.at(resourcesKey, id), id, typ, locationKey(resource))
	case strings.HasSuffix(typ, "::MODULE"):
		return userError("%s: %s (%s) is not supported, because its template can change after an approval; deploy that template as a component of its own", t.at(resourcesKey, id), id, typ)
	}
	properties := fieldsOf(t.Get("Globals").Get(strings.TrimPrefix(typ, "AWS::Serverless::")))
	maps.Copy(properties, fieldsOf(resource.Get(propertiesKey)))
	for _, name := range keysOf(properties, nil) {
		if v := properties[name]; packaged.MatchString(typ+"."+name) && isText(v) && !strings.HasPrefix(text(v), "s3://") {
			return userError("%s: %s of %s is a local path; upload it with zip-package and publish-artifact, and pass the key as a parameter", t.at(resourcesKey, id, name), name, id)
		}
	}
	return nil
}

// checkInputs matches a step's inputs with the parameters. Those in previous keep their deployed values.
func (t *template) checkInputs(inputs fields, previous []string) error {
	values := t.parameterValues(inputs)
	for _, name := range keysOf(inputs, fieldsOf(t.parameters())) {
		declared := t.parameters().Get(name)
		_, given := values[name]
		switch {
		case declared.IsAbsent():
			return userError(`%s: the template has no parameter %s; declare it, or remove it from "inputs"`, t.at(parametersKey), name)
		case !given && !slices.Contains(previous, name):
			return userError(`%s: the parameter %s has no value; add it to "inputs" or "secretInputs", or give it a Default`, t.at(parametersKey, name), name)
		case isList(declared) && slices.ContainsFunc(items(stringScalars(inputs[name])), func(v value) bool { return v.Kind() != digest.String || strings.Contains(text(v), ",") }):
			return userError("%s: the list %s cannot be passed; use strings or numbers without commas", t.at(parametersKey, name), name)
		}
	}
	return nil
}

// checkArguments matches what a parent passes, at a place in its file, with the parameters.
func (t *template) checkArguments(at string, arguments value) error {
	if name, _ := function(arguments); name != "" {
		return userError("%s: the plan cannot evaluate these Parameters; move %s into their values", at, name)
	}
	for _, name := range keysOf(fieldsOf(arguments), fieldsOf(t.parameters())) {
		switch {
		case t.parameters().Get(name).IsAbsent():
			return userError("%s: %s has no parameter %s; declare it, or remove it from Parameters", at, t.file, name)
		case t.given(arguments, name).IsAbsent():
			return userError("%s: the parameter %s of %s has no value; add it to Parameters, or give it a Default", at, name, t.file)
		}
	}
	return nil
}

// warnings name what the template takes from elsewhere during the apply.
func (t *template) warnings(prefix string) (all []string) {
	for _, id := range t.Get(resourcesKey).Keys() {
		if found := dynamicReference.FindStringSubmatch(t.Get(resourcesKey).Get(id).String()); found != nil {
			all = append(all, prefix+id+" has a dynamic reference to "+found[1]+". The approval covers the reference, not its value.")
		}
	}
	if cdkAssets.MatchString(t.body) {
		all = append(all, t.file+" uses CDK assets, which chant does not upload. Publish them before the apply.")
	}
	return all
}
