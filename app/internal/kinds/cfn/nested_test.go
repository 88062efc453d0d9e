package cfn

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine/digest"
)

const bucket = "templateBucket: templates"

// nested is one more resource of a template.
func nested(id, path, arguments string) string {
	return "  " + id + ": {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: " + path + ", Parameters: {" + arguments + "}}}\n"
}

func parent(arguments, child string) string {
	return "Resources:\n" + nested("C", "c.yaml", arguments) + file("c.yaml") + child
}

// siblings passes the ID of Net's resource to App, and from there to App/Db.
func siblings(net, db string) string {
	return "Resources:\n" + nested("Net", "./sub/net.yaml", "") + nested("App", "sub/app.yaml", "P: !GetAtt Net.Outputs.Id") +
		"Outputs: {Id: {Value: !GetAtt Net.Outputs.Id}}" +
		file("sub/net.yaml") + item(net) + "Outputs: {Id: {Value: !Ref Item}}" +
		file("sub/app.yaml") + parameter("Type: String") + "Resources:\n" + nested("Db", "../db.yaml", "P: !Ref P") +
		file("db.yaml") + parameter("Type: String") + db
}

var grandchild = cfntest.ChildName(cfntest.ChildName("app", "App"), "Db")

func TestChildrenShowOnlyRealChanges(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	const reader = "  Reader: {Type: 'AWS::SQS::Queue', Properties: {Name: !Ref Item}}"
	body := siblings("Name: a", item("Name: !Ref P")+reader)
	p := a.plan(body, bucket)
	if !digest.Same(*p.Part.Member.PlanDigest, *a.plan(body, bucket).Part.Member.PlanDigest) {
		t.Error("two plans have different digests")
	}
	check(t, os.RemoveAll(p.Target.ProjectDir))
	if out := a.apply(p); text(out.Outputs["Id"].Value) != "a" || a.Property(grandchild, "Item", "Name") != "a" {
		t.Fatalf("Apply = %+v", out)
	}
	a.shows(a.plan("\ufeff"+body+"\r\n# a comment", bucket), "[] []")
	a.shows(a.plan(siblings("Name: a, Value: b", item("Name: !Ref P")+reader), bucket), "[update Net TemplateURL:#># update Net/Item Value:>b] []")
	a.refuses(siblings("Name: b", item("Name: !Ref P")+reader), bucket+", onReplace: block", "db.yaml:4: the change replaces or may replace App/Db/Item, App/Db/Reader, Net/Item;")
	p = a.plan(siblings("Name: a", item("Name: !Ref P, Value: b")+reader), bucket+", onReplace: block")
	a.shows(p, "[update App TemplateURL:#># update App/Db TemplateURL:#># update App/Db/Item Value:>b] []")
	if out := a.apply(p); a.Property(grandchild, "Item", "Value") != "b" {
		t.Errorf("Apply = %+v", out)
	}
	a.shows(a.plan(item(""), ""), "[delete App delete App/Db delete App/Db/Item delete App/Db/Reader create Item delete Net delete Net/Item update stack/app Outputs.Id:a>] [Id]")
}

func TestAConditionOnASiblingsOutputIsNoChange(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	db := "Conditions: {A: !Equals [!Ref P, a], B: !Not [Condition: A]}\n" + item("Name: !If [A, x, z]") +
		"  IfA: {Type: 'AWS::SQS::Queue', Condition: A}\n  IfB: {Type: 'AWS::SQS::Queue', Condition: B}"
	a.deploy(siblings("Name: a", db), bucket)
	a.shows(a.plan(siblings("Name: a", db), bucket), "[] []")
	a.refuses(siblings("Name: b", db), bucket+", onReplace: block", "App/Db/IfA, App/Db/Item, Net/Item;")
	contains(t, fmt.Sprint(a.plan(siblings("Name: b", db), bucket).Warnings), "The condition of App/Db/IfA")
}

func TestChildrenThatTheServiceCannotEvaluateAreStillShown(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := func(more string) string {
		return siblings("Name: a/b", item("Name: !Select [1, !Split [/, !Ref P]]"+more))
	}
	a.deploy(body(""), bucket)
	a.shows(a.plan(body(""), bucket), "[] []")
	p := a.plan(body(", Value: b"), bucket)
	a.shows(p, "[update App TemplateURL:#># update App/Db TemplateURL:#># update App/Db/Item Value:>b] []")
	contains(t, fmt.Sprint(p.Warnings), "no change set for the nested stack App/Db")
	a.refuses(body(", Value: b"), bucket+", onReplace: block", "may replace App/Db/Item;")
	a.refuses(body("")+"Transform: AWS::LanguageExtensions", bucket, "its resources are not known")
}

func TestUploadsOfPlansAndAppliesAreApart(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	wroteOnly := func(prefix string) {
		a.With(func(s *cfntest.State) {
			if len(s.Written) == 0 || strings.Count(fmt.Sprint(s.Written), "/templates/"+prefix) != len(s.Written) {
				t.Errorf("wrote %q, want only %s", s.Written, prefix)
			}
			s.Written = nil
		})
	}
	p := a.plan(parent("", item("Value: a")), bucket)
	wroteOnly(planPrefix)
	a.crash(p, "", 0)
	if _, _, err := (driver{}).Recover(t.Context(), p); err != nil || len(a.Leftovers()) > 0 {
		t.Errorf("Recover = %v, and left %q", err, a.Leftovers())
	}
	a.apply(p)
	wroteOnly("chant/app/")
	contains(t, a.apply(a.plan(parent("", item("Fail: quota")), bucket)).Error, "ended in UPDATE_ROLLBACK_COMPLETE", "C/Item UPDATE_FAILED quota")

	a.With(func(s *cfntest.State) { s.Undeletable = map[string]string{"Item": "in use"} })
	out := a.apply(a.plan(parent("", "Resources: {Q: {Type: 'AWS::SQS::Queue'}}"), bucket))
	if contains(t, out.Error, "C/Item DELETE_FAILED in use"); strings.Contains(out.Error, "quota") {
		t.Errorf("an earlier failure is reported: %s", out.Error)
	}
}

func TestBadChildrenAreNamed(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	for want, body := range map[string]string{
		`t.yaml:5: cannot read "gone.yaml"`:    item("") + nested("C", "gone.yaml", ""),
		`cannot read "../../c.yaml"`:           item("") + nested("C", "../../c.yaml", ""),
		"commit it, and set TemplateURL":       parent("", item("")+nested("D", "'"+a.URL+"/d.yaml'", "")),
		"c.yaml:5: D nests project/t.yaml":     parent("", item("")+nested("D", "t.yaml", "")),
		"c.yaml:5: the transform Count":        parent("", item("")+"Transform: Count"),
		"c.yaml has no parameter P":            parent("P: a", item("")),
		"P of project/c.yaml has no value":     parent("", parameter("Type: String")+item("")),
		"'taken' already exists":               siblings("", item("Name: taken")),
		"c.yaml:4: no stack exports missing":   parent("", item("Value: !ImportValue missing")),
		"c.yaml:6: no stack exports a:missing": parent("", parameter("Type: String, Default: a")+item("Value: {'Fn::ImportValue': !Sub '${P}:missing'}")),
		`i.yaml:1: the key "Value" is also in`: item("Value: a, "+include) + file("i.yaml") + "Value: b",
		"that includes no other":               item(include) + file("i.yaml") + include,
	} {
		a.refuses(body, bucket, want)
	}
	a.refuses(parent("", item("")), "", `has nested stacks, which CloudFormation reads from S3; set "templateBucket"`)
}

const include = "'Fn::Transform': {Name: 'AWS::Include', Parameters: {Location: i.yaml}}"

func TestEveryFormOfChildIsAnInput(t *testing.T) {
	t.Parallel()
	for _, root := range []string{
		"Resources:\n" + nested("C", `.\c.yaml`, ""),
		"Transform: AWS::Serverless-2016-10-31\nResources: {C: {Type: 'AWS::Serverless::Application', Properties: {Location: c.yaml}}}",
		"Resources: {C: {Type: 'AWS::CloudFormation::Stack', Properties: {TemplateURL: !Sub '${AWS::Region}'}, Metadata: {'aws:asset:path': c.yaml, 'aws:asset:property': TemplateURL}}}",
	} {
		a := newAccount(t)
		a.With(func(s *cfntest.State) {
			s.Transform = strings.NewReplacer("Serverless::Application", "CloudFormation::Stack", "Location", "TemplateURL", "Serverless::Thing", "SQS::Queue").Replace
		})
		body := root + file("c.yaml") + "Transform: AWS::Serverless-2016-10-31\nResources: {Item: {Type: 'AWS::Serverless::Thing', Properties: {" + include + "}}}" + file("i.yaml") + "Value: 1.10"
		target := a.target(body, bucket)
		if got, err := inputs(os.DirFS(target.ProjectDir), ".", target.Input); fmt.Sprint(got) != "[t.yaml c.yaml i.yaml]" {
			t.Errorf("Inputs = %q, %v", got, err)
		}
		a.deploy(body, bucket)
		a.shows(a.plan(body, bucket), "[] []")
		a.shows(a.plan(body+"1", bucket), "[update C TemplateURL:#># update C/Item Value:1.10>1.101] []")
	}
}

func TestSecretsAreFollowedThroughChildren(t *testing.T) {
	t.Parallel()
	for _, noEcho := range [][2]string{{"true", "false"}, {"false", "true"}, {"true", "true"}} {
		a := newAccount(t)
		body := parameter("Type: String, NoEcho: "+noEcho[0]) + "Outputs: {Url: {Value: !GetAtt C.Outputs.Url}}\nResources:\n" +
			nested("C", "c.yaml", "P: !Ref P") + nested("D", "d.yaml", "P: !GetAtt C.Outputs.Url") +
			file("c.yaml") + parameter("Type: String, NoEcho: "+noEcho[1]) + item("Name: !Ref P") + "Outputs: {Url: {Value: !Sub 'db/${P}'}}" +
			file("d.yaml") + parameter("Type: String") + item("Name: !Ref P")
		var shown []string
		for _, secret := range []string{"first-horse", "second-horse"} {
			more := bucket + ", inputs: {P: " + secret + "}"
			p := a.plan(body, more)
			shown = append(shown, fmt.Sprint(p.Part.Entries, p.Details, p.Warnings))
			contains(t, fmt.Sprint(p.Part.Entries), "C/Item", "D/Item")
			if out := a.apply(p); !out.Outputs["Url"].Sensitive || text(out.Outputs["Url"].Value) != "db/"+secret {
				t.Errorf("%s: Apply = %+v", noEcho, out)
			}
			a.shows(a.plan(body, more), "[] []")
		}
		if all := fmt.Sprint(shown, a.plan(item(""), "").Part.Entries, a.destroy("").Part.Entries); strings.Contains(all, "horse") {
			t.Errorf("%s: %s", noEcho, all)
		}
	}
}

func TestExportsOfChildrenAreLinkedAndGuarded(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := func(properties string) string {
		return parent("P: !Ref 'AWS::StackName'", parameter("Type: String")+item(properties)+"Outputs: {Id: {Value: !Ref Item, Export: {Name: !Sub '${P}-id'}}}")
	}
	target := a.target(body("Value: !ImportValue other"), bucket)
	if l := links(os.DirFS(target.ProjectDir), ".", "app", target.Input); fmt.Sprint(l.Exports, l.Imports) != "map[app-id:C/Id] [other]" {
		t.Errorf("Links = %+v", l)
	}
	p := a.plan(body("Name: a"), bucket)
	if out := a.apply(p); text(out.Outputs["C/Id"].Value) != "a" || fmt.Sprint(p.Moves) != "[C/Id]" {
		t.Errorf("Apply = %+v, and %q move", out, p.Moves)
	}
	a.deploy(item("Value: !ImportValue app-id"), "stack: reader")
	a.refuses(body("Name: b"), bucket, "c.yaml:7: this changes or removes the export app-id, which is imported by reader")
	a.refuses(item(""), "", "the export app-id")
}

func TestAPreviewFollowsAStandInIntoAChild(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := parameter("Type: String") + "Outputs: {O: {Value: !GetAtt C.Outputs.O}}\n" +
		parent("P: !Ref P", parameter("Type: String")+item("Value: !Ref P")+"Outputs: {O: {Value: !Ref P}}\n")
	for _, v := range []string{"a", "b"} {
		preview, err := a.preview(body, bucket, "inputs", "P")
		check(t, err)
		p := a.plan(body, bucket+", inputs: {P: "+v+"}")
		a.covers(preview, p)
		a.apply(p)
	}
	if _, err := a.preview(body+"Conditions: {A: !Equals [!Ref P, a]}", bucket, "inputs", "P"); !errors.Is(err, kinds.ErrNoPreview) {
		t.Errorf("Preview = %v with a stand-in in a condition", err)
	}
	if _, err := a.preview(parent("", item("Value: !ImportValue x")), bucket, kinds.ImportPath, "x"); !errors.Is(err, kinds.ErrNoPreview) {
		t.Errorf("Preview = %v with an unknown import", err)
	}
}

func TestAChildsValueFromParameterStoreIsApproved(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := parent("", parameter("Type: 'AWS::SSM::Parameter::Value<String>', Default: ami")+item("Value: !Ref P"))
	store := func(v string) { a.With(func(s *cfntest.State) { s.SSM["ami"] = v }) }
	store("a")
	a.deploy(body, bucket)
	a.shows(a.plan(body, bucket), "[] []")
	store("b")
	p := a.plan(body, bucket)
	a.shows(p, "[update C/Item Value:a>b] []")
	if store("c"); !a.apply(p).Moved || a.plan(body, bucket).Engine == p.Engine {
		t.Error("the value is not bound")
	}
}

func TestAChildsOutputFollowsAnotherStack(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := parent("", item("")+"Outputs: {O: {Value: !GetStackOutput {StackName: net, OutputName: Id}}}")
	a.deploy(exporter("Name: a", "Id", "id"), "stack: net")
	a.deploy(body, bucket)
	a.shows(a.plan(body, bucket), "[] []")
	a.deploy(exporter("Name: b", "Id", "id"), "stack: net")
	a.shows(a.plan(body, bucket), "[update C Outputs.O:a>b] []")
}
