package cfntest

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"os"
	"regexp"
	"strconv"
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
	url                 string
	children            map[string]*deployment
	childSets           map[string]string // IDs, by logical ID
}

type resource struct {
	typ, policy, status string
	reads               map[string][]string // the parameters and outputs in each property
	properties          map[string]string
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

	state     *State
	root      *yaml.Node
	refs      map[string]string
	read      []string
	executing bool
}

func (s *State) evaluate(stack, body string, given map[string]string, executing bool) deployment {
	e := evaluation{state: s, executing: executing, refs: map[string]string{"AWS::StackName": stack, "AWS::Region": "us-east-1"}}
	e.deployment = deployment{original: body, processed: body, resources: map[string]resource{}, exports: map[string]string{}, given: given, values: map[string]string{}}
	e.children = map[string]*deployment{}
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
		e.refs[name] = cmp.Or(resolved, value)
		if e.text(p["NoEcho"]) == "true" {
			value = "****"
		}
		e.parameters = append(e.parameters, tags("ParameterKey", name, "ParameterValue", value, "ResolvedValue", resolved))
	}
	for id, n := range members(e.root, "Resources") {
		if !e.holds(e.text(members(n)["Condition"])) {
			continue
		}
		r := e.resource(id, n)
		if r.properties["Name"] == "taken" {
			e.failed = "The following hook(s)/validation failed: [AWS::EarlyValidation::ResourceExistenceCheck]. To troubleshoot Early Validation errors, use the DescribeEvents API."
			e.validations = append(e.validations, tags("EventType", "VALIDATION_ERROR", "LogicalResourceId", id, "ValidationFailureMode", "FAIL",
				"ValidationPath", "/Resources/"+id, "ValidationStatusReason", "Resource of type '"+r.typ+"' with identifier 'taken' already exists."))
		}
		e.resources[id] = r
		if !strings.HasPrefix(r.typ, "AWS::") {
			e.rejected = "Template format error: Unrecognized resource types: [" + r.typ + "]"
		}
	}
	for _, name := range sorted(members(e.root, "Outputs")) {
		o := members(e.root, "Outputs", name)
		if !e.holds(e.text(o["Condition"])) {
			continue
		}
		value, export := e.text(o["Value"]), e.text(members(o["Export"])["Name"])
		e.values[name] = value
		e.outputs = append(e.outputs, tags("OutputKey", name, "OutputValue", value, "ExportName", export))
		if export != "" {
			e.exports[export] = value
		}
	}
	return e.deployment
}

func (e *evaluation) resource(id string, n *yaml.Node) resource {
	r := resource{typ: e.text(members(n)["Type"]), policy: e.text(members(n)["DeletionPolicy"]), properties: map[string]string{}, reads: map[string][]string{}}
	for name, property := range members(n, "Properties") {
		e.read = nil
		r.properties[name] = e.text(property)
		r.reads[name] = e.read
	}
	if r.typ == stackType {
		e.child(id)
	}
	return r
}

func (e *evaluation) holds(condition string) bool {
	return condition == "" || e.text(members(e.root, "Conditions")[condition]) == "true"
}

func (e *evaluation) ref(name string) string {
	if strings.Contains(name, ".") {
		return e.attribute(name)
	}
	if r := members(e.root, "Resources")[name]; r != nil {
		return cmp.Or(e.text(members(r, "Properties")["Name"]), name)
	}
	e.read = append(e.read, name)
	return e.refs[name]
}

var dynamic = regexp.MustCompile(`^\{\{resolve:ssm:(.*)\}\}$`)

func (e *evaluation) text(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	if branches := cmp.Or(members(n)["Fn::If"], n); (branches != n || n.Tag == "!If") && len(branches.Content) == 3 {
		if e.holds(branches.Content[0].Value) {
			return e.text(branches.Content[1])
		}
		return e.text(branches.Content[2])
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
	first, rest, _ := strings.Cut(arg, ",")
	switch function {
	case "Condition":
		if members(e.root, "Conditions")[arg] != nil {
			return strconv.FormatBool(e.holds(arg))
		}
	case "Equals":
		return strconv.FormatBool(first == rest)
	case "Not":
		return strconv.FormatBool(arg != "true")
	case "And":
		return strconv.FormatBool(!strings.Contains(arg, "false"))
	case "Or":
		return strconv.FormatBool(strings.Contains(arg, "true"))
	case "Select":
		if first != "0" && strings.Contains(rest, placeholder) {
			e.failed = "Template error: Fn::Select cannot select nonexistent value at index " + first
		}
	case "GetAtt":
		return e.attribute(arg)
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
			change = d.modification(old, id)
		}
		if values {
			change += tags("BeforeContext", before.context(), "AfterContext", after.context())
		}
		all = append(all, wrap("ResourceChange", change+tags("LogicalResourceId", id, "ResourceType", ids[id].typ, "ChangeSetId", d.childSets[id])))
	}
	return all
}

func (d *deployment) modification(old deployment, id string) string {
	before := old.resources[id].properties
	after := d.resources[id].properties
	var details []string
	if d.children[id] != nil {
		details = append(details, wrap("Target", tags("Attribute", "Properties", "RequiresRecreation", "Never"))+tags("ChangeSource", "Automatic"))
	}
	replacement, names := "False", maps.Clone(before)
	maps.Copy(names, after)
	for _, name := range sorted(names) {
		if recreation := "Never"; before[name] != after[name] {
			if name == "Name" {
				replacement, recreation = "True", "Always"
			}
			target := wrap("Target", tags("Attribute", "Properties", "Name", name, "RequiresRecreation", recreation))
			details = append(details, target)
			for _, cause := range d.resources[id].reads[name] {
				if strings.Contains(cause, ".") || d.given[cause] != old.given[cause] {
					details = append(details, target+tags("CausingEntity", cause))
				}
			}
		}
	}
	return tags("Action", "Modify", "Replacement", replacement, "PhysicalResourceId", before["Name"]) + list("Details", details...)
}
