package cfn

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

func TestBadInputIsNamed(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	for want, body := range map[string]string{
		"t.yaml:2: found character":                "Resources:\n\tA: b",
		"t.yaml:1: the template has no Resources":  "",
		`t.yaml:5: the key "Item" is repeated`:     item("") + "  Item: {}",
		"t.yaml:4: a key must be a string":         item("Value: {{resolve:ssm:x}}"),
		"expand too far":                           "a: &a [*a]",
		"t.yaml:4: the function Fn::Rain::Embed":   item("Value: !Rain::Embed x"),
		"t.yaml:4: the function Fn::Transform":     item("'Fn::Transform': {Name: 'AWS::Include'}"),
		"t.yaml:5: the transform Count":            item("") + "Transform: [Count]",
		"t.yaml:5: N (AWS::CloudFormation::Stack)": item("") + "  N: {Type: 'AWS::CloudFormation::Stack'}",
		"t.yaml:5: CodeUri of F is a local path":   item("") + "  F: {Type: 'AWS::Serverless::Function', Properties: {CodeUri: src/}}",
		"t.yaml:5: CloudFormation rejected":        item("") + "  U: {Type: 'No::Such::Type'}",
		"t.yaml:4: CloudFormation rejected":        item("Value: !ImportValue missing"),
		"t.yaml:2: the parameter P has no value":   parameter("Type: String") + item(""),
		`set "templateBucket"`:                     item("") + strings.Repeat("#", maxBody),
	} {
		a.refuses(body, "", want)
	}
	for more, want := range map[string]string{
		"endpoint: '" + a.URL + "'": "ask the operator", "inputs: {Q: x}": "no parameter Q", "stack: a_b": "not a valid stack name",
		"onReplace: snapshot-first": "UpdateReplacePolicy", "previewChangeset: false": "remove", "region: nowhere": "not an AWS region",
		"roleArn: deploy": "ARN of an IAM role", "delete: all": "owned-only",
	} {
		a.refuses(item(""), more, want)
	}
	a.on("CreateChangeSet", func(*cfntest.State) string { return "AccessDenied: not authorized" })
	a.refuses(item(""), "", "CreateChangeSet was denied")
}

func TestPlansShowEveryChange(t *testing.T) {
	t.Parallel()
	const output = "Outputs: {Id: {Value: !Ref Item}}"
	a, base := newAccount(t), item("Name: a")
	a.deploy(base+"  B: {Type: 'AWS::SQS::Queue', DeletionPolicy: Retain}", "stack: two")
	a.shows(a.plan("Resources: {C: {Type: 'AWS::SQS::Queue'}}", "stack: two"), "[forget B create C delete Item] []")
	a.deploy(base+output, "")
	for body, want := range map[string]string{
		"\ufeff" + strings.ReplaceAll(base, "\n", "\r\n") + output: "[] []",
		item("Name: a, Env: {K: [1]}") + output:                    `[update Item Env.K:>["1"]] []`,
		item("Name: a, E: [{Name: PASSWORD, Value: x}]") + output:  "[update Item E[0].Name:>PASSWORD E[0].Value:>*] []",
		item("Name: b, Opaque: x") + output:                        `[replace Item Name:a>b Opaque:>x update stack/app Outputs.Id:a>{"Ref":"Item"}] [Id]`,
		base + "    DeletionPolicy: Retain":                        "[update Item @DeletionPolicy:>Retain update stack/app Outputs.Id:a>] [Id]",
	} {
		a.shows(a.plan(body, ""), want)
	}
	a.refuses(item("Name: b"), "onReplace: block", "t.yaml:2: the change replaces or may replace Item")
	if out := a.deploy(base+"Outputs: {Id: {Value: other}}", ""); text(out.Outputs["Id"].Value) != "other" {
		t.Errorf("a change to an output alone gives %+v", out)
	}
}

func TestAReferenceToAReplacedResourceIsUnknown(t *testing.T) {
	t.Parallel()
	r := parse(t, "Properties: {Env: {A: !Sub '${Queue.Arn}/x', B: !Ref Other}}").value
	got := attributes(r, r, types.ResourceChange{Details: []types.ResourceChangeDetail{{CausingEntity: new("Queue.Arn"), Target: &types.ResourceTargetDefinition{Name: new("Env")}}}})
	if len(got) != 1 || got[0].Path != "Env.A" || !got[0].Unknown {
		t.Errorf("got %+v", got)
	}
}

func TestFunctions(t *testing.T) {
	t.Parallel()
	body := parse(t, parameter("Type: CommaDelimitedList")+`Mappings: {M: {a: {k: 1.10}}}
Conditions: {T: !Equals [yes, "true"], F: !Not [Condition: T], Both: !And [!Condition T, !Condition F], Any: !Or [!Condition F, !Condition T]}`)
	e := newEvaluator(body, body.parameterValues(fields{"P": listOf([]string{"a", " b"})}), nil)
	for expression, want := range map[string]string{
		"!Join ['-', !Ref P]":                                   "a-b",
		"!FindInMap [M, !Select [0, !Ref P], k]":                "1.10",
		"!Sub ['${x}${!y}', {x: !Select [1, !Split [/, a/b]]}]": "b${y}",
		"[!If [Both, a, !Ref 'AWS::NoValue'], !If [Any, b, c]]": `["b"]`,
		"!Sub '${R.A.B}'":                                       `{"Fn::GetAtt":["R","A.B"]}`,
		"{a: &a {v: 2012-10-17, w: 012}, b: {<<: *a, v: x}}":    `{"a":{"v":"2012-10-17","w":"012"},"b":{"v":"x","w":"012"}}`,
	} {
		if got := literal(e.eval(parse(t, expression).value)); got != want {
			t.Errorf("%s = %s, want %s", expression, got, want)
		}
	}
}

func exporter(properties, output, name string) string {
	return item(properties) + "Outputs:\n  " + output + ": {Value: !Ref Item, Export: {Name: !Sub '${AWS::StackName}-" + name + "'}}"
}

func TestAnImportedExportCannotChange(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.deploy(exporter("Name: old", "Id", "id"), "")
	a.deploy(exporter("Name: a", "Id", "id"), "")
	for _, name := range []string{"one", "two"} {
		a.deploy(item("Value: !ImportValue app-id"), "stack: "+name)
	}
	for _, body := range []string{item("Name: a"), exporter("Name: b", "Id", "id"), exporter("Name: a", "Id", "renamed"), item("Name: a") + "Outputs: {Id: {Value: b, Export: {Name: app-id}}}"} {
		a.refuses(body, "", "the export app-id, which is imported by one, two")
	}
	a.plan(exporter("Name: a, Value: new", "Renamed", "id"), "")
	p, err := a.preview(item("Value: !ImportValue app-id"), "stack: one", kinds.ImportPath, "app-id")
	if err != nil || !p.NoChanges {
		t.Errorf("the preview of an import that cannot change is %+v, %v", p.Part.Entries, err)
	}
}

func (a account) preview(body, more string, path ...string) (engine.Planned, error) {
	return driver{}.Preview(a.t.Context(), a.target(body, more), []project.Read{{Path: path}}, nil)
}

func (a account) covers(preview, p engine.Planned) {
	a.t.Helper()
	if ok, reason := (cover.PlanShape{Part: preview.Part}).Covers(p.Part); !ok {
		a.t.Error(reason)
	}
}

func TestImportsArePreviewedInEveryForm(t *testing.T) {
	t.Parallel()
	a, previews := newAccount(t), map[string]engine.Planned{}
	for _, body := range []string{
		item("Value: !ImportValue net-id"), item("Value: {Fn::ImportValue: net-id}"), item("Value: !ImportValue {Fn::Sub: net-id}"),
		"{\n\t" + `"Resources": {"Item": {"Type": "AWS::SSM::Parameter", "Properties": {"Value": {"Fn::ImportValue": "net-id"}}}}}`,
	} {
		if l := links(fstest.MapFS{"t.yaml": {Data: []byte(body)}}, ".", "app", a.target("", "").Input); fmt.Sprint(l.Imports) != "[net-id]" {
			t.Errorf("%s imports %q", body, l.Imports)
		}
		p, err := a.preview(body, "", kinds.ImportPath, "net-id")
		check(t, err)
		a.shows(p, "[create Item Value:>? create stack/app] []")
		previews[body] = p
	}
	a.deploy(exporter("Name: a", "Id", "id"), "stack: net")
	for body, p := range previews {
		a.covers(p, a.plan(body, ""))
	}
}

func TestStandIns(t *testing.T) {
	t.Parallel()
	for declaration, values := range map[string][2]string{
		"Type: String, AllowedValues: [a, b]": {"a", "b"}, "Type: Number, MinValue: 5, MaxValue: 9": {"5", "6"},
		"Type: CommaDelimitedList": {"[a]", "[b, c]"}, "Type: String, NoEcho: true": {"first", "second"},
	} {
		a, body := newAccount(t), parameter(declaration)+item("Tags: [{Key: b, Value: !Ref P}]")
		a.deploy(body, "inputs: {P: "+values[0]+"}")
		p, err := a.preview(body, "", "inputs", "P")
		check(t, err)
		a.covers(p, a.plan(body, "inputs: {P: "+values[1]+"}"))
	}
	a, plain := newAccount(t), parameter("Type: String")
	for _, head := range []string{
		parameter("Type: 'AWS::EC2::VPC::Id'"), parameter("Type: String, AllowedPattern: 'x-.*'"), plain + "Conditions: {C: !Equals [!Sub '${P}', a]}\n",
		plain + "Transform: AWS::LanguageExtensions\n", plain + "Outputs: {O: {Value: a, Export: {Name: !Ref P}}}\n",
	} {
		if _, err := a.preview(head+item("Value: !Ref P"), "", "inputs", "P"); !errors.Is(err, kinds.ErrNoPreview) {
			t.Errorf("%s: Preview = %v, want a hole", head, err)
		}
	}
}

func TestNoEchoIsHiddenAndStillAChange(t *testing.T) {
	t.Parallel()
	a, head := newAccount(t), parameter("Type: String, NoEcho: true")
	body := head + item("Value: !Sub 'x${P}'") + "Outputs: {Url: {Value: !Sub 'db://${P}'}, Id: {Value: !Ref Item}}"
	if out := a.deploy(body, "inputs: {P: first-horse}").Outputs; !out["Url"].Sensitive || out["Id"].Sensitive {
		t.Errorf("the outputs are %+v", out)
	}
	a.shows(a.plan(body, "inputs: {P: second-horse}"), "[update Item Value:>* update stack/app Outputs.Url:>*] [Url]")
	a.shows(a.plan(item("Value: open"), ""), "[update Item Value:>* update stack/app Parameters.P:>* Outputs.Id:Item> Outputs.Url:>*] [Id Url]")
	if out := a.apply(a.plan(head+item("Fail: !Ref P"), "inputs: {P: third-horse}")); !strings.Contains(out.Error, "Item UPDATE_FAILED") || strings.Contains(out.Error, "horse") {
		t.Errorf("Apply = %+v", out)
	}
}

func TestSecretsBesideTheirNamesAreHidden(t *testing.T) {
	t.Parallel()
	p := newAccount(t).plan(item("Value: {Args: [--token, hunter2], Env: [{name: PASSWORD, value: hunter3}]}"), "")
	if shown := fmt.Sprint(p.Part.Entries); strings.Contains(shown, "hunter") || !strings.Contains(shown, "PASSWORD") {
		t.Error(shown)
	}
}

func TestTransformsAndLargeTemplates(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	expand := func(role string) {
		a.With(func(s *cfntest.State) {
			s.Transform = func(string) string { return item("Value: !Sub '${AWS::StackName}-" + role + "'") }
		})
	}
	body := "Transform: AWS::Serverless-2016-10-31\nResources: {F: {Type: 'AWS::Serverless::Function'}}\n" + strings.Repeat("#", maxBody)
	expand("reader")
	p := a.plan(body, "templateBucket: templates")
	a.shows(p, "[create Item Value:>app-reader create stack/app] []")
	if expand("admin"); !a.apply(p).Moved || len(a.Leftovers()) > 0 {
		t.Errorf("a different expansion was applied, or left %q", a.Leftovers())
	}
	a.deploy(body, "templateBucket: templates")
}

func TestAFailedValidationNamesItsCause(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.refuses(item("Name: taken"), "", "t.yaml:2: CloudFormation rejected stack app: EarlyValidation failed: [/Resources/Item] Resource of type")
	a.on("DescribeEvents", func(*cfntest.State) string { return "AccessDenied: not authorized" })
	a.refuses(item("Name: taken"), "", "DescribeEvents was denied")
}

func TestAStackOutputIsARead(t *testing.T) {
	t.Parallel()
	a, body := newAccount(t), item("Value: !GetStackOutput {StackName: net, OutputName: Id}")
	linksOf := func(member, body string) kinds.Links {
		return links(fstest.MapFS{"t.yaml": {Data: []byte(body)}}, ".", member, a.target("", "").Input)
	}
	name := linksOf("app", body).Imports[0]
	if l := linksOf("net", exporter("", "Id", "id")); l.Exports[name] != "Id" {
		t.Errorf("%s is not among %v", name, l.Exports)
	}
	a.refuses(body, "", "t.yaml:4: stack net has no output Id")
	preview, err := a.preview(body, "", kinds.ImportPath, name)
	check(t, err)
	a.deploy(exporter("Name: a", "Id", "id"), "stack: net")
	p := a.plan(body, "")
	a.shows(p, "[create Item Value:>a create stack/app] []")
	a.covers(preview, p)
	a.deploy(parameter("Type: String, NoEcho: true")+item("")+"Outputs: {Id: {Value: !Ref P}}", "stack: net, inputs: {P: horse}")
	if !a.apply(p).Moved {
		t.Error("a value that was not planned was applied")
	}
	a.shows(a.plan(body, ""), "[create Item Value:>* create stack/app] []")
	if p := a.plan(strings.Replace(body, "net,", "net, RoleArn: role,", 1), ""); !strings.Contains(fmt.Sprint(p.Warnings), "not its value") {
		t.Errorf("the warnings are %q", p.Warnings)
	}
}
