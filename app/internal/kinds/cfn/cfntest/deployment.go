package cfntest

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"os"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// deployment is an evaluated template. A resource's Ref is made from its Name, and changing that replaces it.
// The Name "taken" fails early validation.
type deployment struct {
	original, processed string
	parameters, outputs []string // as XML
	resources           map[string]resource
	exports             map[string]string
	given, values       map[string]string // of parameters and outputs
	validations         []string          // as XML
	imports             []string
	rejected, failed    string // by CreateChangeSet, and later
}

type resource struct {
	typ, policy string
	properties  map[string]string
}

func (d *deployment) template(form url.Values) string {
	if form.Get("TemplateStage") == "Original" {
		return tags("TemplateBody", d.original)
	}
	return tags("TemplateBody", d.processed)
}

// members returns the mapping at a path.
func members(n *yaml.Node, path ...string) map[string]*yaml.Node {
	all := map[string]*yaml.Node{}
	for i := 1; n != nil && n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		all[n.Content[i-1].Value] = n.Content[i]
	}
	if len(path) > 0 {
		return members(all[path[0]], path[1:]...)
	}
	return all
}

type evaluation struct {
	deployment

	state *State
	root  *yaml.Node
	refs  map[string]string
}

func (s *State) evaluate(stack, body string, given map[string]string) deployment {
	e := evaluation{state: s, refs: map[string]string{"AWS::StackName": stack, "AWS::Region": "us-east-1"}}
	e.deployment = deployment{original: body, processed: body, resources: map[string]resource{}, exports: map[string]string{}, given: given, values: map[string]string{}}
	if s.Transform != nil {
		e.processed = s.Transform(body)
	}
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(e.processed), &doc); err != nil || doc.Content == nil {
		return deployment{rejected: "Template format error: unsupported structure."}
	}
	e.root = doc.Content[0]
	for _, name := range sorted(members(e.root, "Parameters")) {
		p := members(e.root, "Parameters", name)
		value, resolved := cmp.Or(given[name], e.text(p["Default"])), ""
		if strings.HasPrefix(e.text(p["Type"]), "AWS::SSM") {
			resolved = s.SSM[value]
		}
		if e.refs[name] = cmp.Or(resolved, value); e.text(p["NoEcho"]) == "true" {
			value = "****"
		}
		e.parameters = append(e.parameters, tags("ParameterKey", name, "ParameterValue", value, "ResolvedValue", resolved))
	}
	for id, n := range members(e.root, "Resources") {
		r := resource{e.text(members(n)["Type"]), e.text(members(n)["DeletionPolicy"]), map[string]string{}}
		for name, property := range members(n, "Properties") {
			r.properties[name] = e.text(property)
		}
		if r.properties["Name"] == "taken" {
			e.failed = "The following hook(s)/validation failed: [AWS::EarlyValidation::ResourceExistenceCheck]. To troubleshoot Early Validation errors, use the DescribeEvents API."
			e.validations = append(e.validations, tags("EventType", "VALIDATION_ERROR", "LogicalResourceId", id, "ValidationFailureMode", "FAIL",
				"ValidationPath", "/Resources/"+id, "ValidationStatusReason", "Resource of type '"+r.typ+"' with identifier 'taken' already exists."))
		}
		if e.resources[id] = r; !strings.HasPrefix(r.typ, "AWS::") {
			e.rejected = "Template format error: Unrecognized resource types: [" + r.typ + "]"
		}
	}
	for _, name := range sorted(members(e.root, "Outputs")) {
		o := members(e.root, "Outputs", name)
		value, export := e.text(o["Value"]), e.text(members(o["Export"])["Name"])
		e.values[name] = value
		if e.outputs = append(e.outputs, tags("OutputKey", name, "OutputValue", value, "ExportName", export)); export != "" {
			e.exports[export] = value
		}
	}
	return e.deployment
}

func (e *evaluation) ref(name string) string {
	if r := members(e.root, "Resources")[name]; r != nil {
		return cmp.Or(e.text(members(r, "Properties")["Name"]), name)
	}
	return e.refs[name]
}

var dynamic = regexp.MustCompile(`^\{\{resolve:ssm:(.*)\}\}$`)

func (e *evaluation) text(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	var parts []string
	for _, key := range sorted(members(n)) {
		parts = append(parts, e.call(strings.TrimPrefix(key, "Fn::"), e.text(members(n)[key])))
	}
	for i := 0; n.Kind == yaml.SequenceNode && i < len(n.Content); i++ {
		parts = append(parts, e.text(n.Content[i]))
	}
	if found := dynamic.FindStringSubmatch(n.Value); found != nil {
		return e.state.SSM[found[1]]
	}
	return e.call(strings.TrimPrefix(n.Tag, "!"), n.Value+strings.Join(parts, ","))
}

func (e *evaluation) call(function, arg string) string {
	switch function {
	case "Ref":
		return e.ref(arg)
	case "Sub":
		return os.Expand(arg, e.ref)
	case "GetStackOutput":
		parts := strings.Split(arg, ",") // OutputName sorts first, and StackName last
		if st := e.state.Stacks[parts[len(parts)-1]]; st != nil {
			return st.values[parts[0]]
		}
	case "ImportValue":
		e.imports = append(e.imports, arg)
		for _, st := range e.state.Stacks {
			if value, ok := st.exports[arg]; ok {
				return value
			}
		}
		e.failed = "No export named " + arg + " found."
	}
	return arg
}

func (r resource) context() string {
	data, _ := json.Marshal(map[string]map[string]string{"Properties": r.properties}) //nolint:errchkjson // the fake's own values
	return string(data)
}

// changes omits, if values are wanted, a resource with the property Opaque, as the service omits those that it cannot validate.
func (d *deployment) changes(old deployment, values bool) (all []string) {
	ids := maps.Clone(d.resources)
	maps.Copy(ids, old.resources)
	for _, id := range sorted(ids) {
		before, after := old.resources[id], d.resources[id]
		change := tags("Action", "Add")
		switch {
		case after.typ == "":
			change = tags("Action", "Remove", "PolicyAction", cmp.Or(before.policy, "Delete"))
		case before.typ == "":
		case maps.Equal(before.properties, after.properties) || values && after.properties["Opaque"] != "":
			continue
		default:
			change = modification(before.properties, after.properties)
		}
		if values {
			change += tags("BeforeContext", before.context(), "AfterContext", after.context())
		}
		all = append(all, wrap("ResourceChange", change+tags("LogicalResourceId", id, "ResourceType", ids[id].typ)))
	}
	return all
}

func modification(before, after map[string]string) string {
	var details []string
	replacement, names := "False", maps.Clone(before)
	maps.Copy(names, after)
	for _, name := range sorted(names) {
		if recreation := "Never"; before[name] != after[name] {
			if name == "Name" {
				replacement, recreation = "True", "Always"
			}
			details = append(details, wrap("Target", tags("Attribute", "Properties", "Name", name, "RequiresRecreation", recreation)))
		}
	}
	return tags("Action", "Modify", "Replacement", replacement, "PhysicalResourceId", before["Name"]) + list("Details", details...)
}
