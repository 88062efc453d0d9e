//go:build e2e || soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
)

// stackOf is a template that deploys a value and exports it as STACK-value.
func stackOf(value string) string {
	return "Resources: {Item: {Type: 'AWS::SSM::Parameter', Properties: {Value: " + value + "}}}\n" +
		"Outputs: {Out: {Value: " + value + ", Export: {Name: !Sub '${AWS::StackName}-value'}}}\n"
}

func stackComponent(name, fields string) string {
	return component(name, "", "{kind: cfn-deploy, template: "+name+".yaml, "+fields+"}")
}

func stackWorkspace(t *testing.T, files map[string]string) (*workspace, *cfntest.Server) {
	t.Helper()
	w, aws := newWorkspace(t, files), cfntest.Start(t)
	w.environ = aws.Env()
	return w, aws
}

func (w *workspace) deploysOnOneApproval(aws *cfntest.Server, command, flags, want string) {
	w.t.Helper()
	gates := w.runApproving(Done, command, flags)
	if got := aws.Property("app", "Item", "Value"); len(gates) != 1 || got != want || len(aws.Leftovers()) > 0 {
		w.t.Fatalf("deployed %q after approvals at %q, and left %q:\n%s%s", got, gates, aws.Leftovers(), w.stdout, w.stderr)
	}
}

// reported returns the last command's output and reports.
func (w *workspace) reported() string {
	all := []string{w.stdout, w.stderr}
	names, _ := filepath.Glob(filepath.Join(w.dir, ".chant", "*", "*.json"))
	for _, name := range names {
		data, _ := os.ReadFile(name)
		all = append(all, string(data))
	}
	return strings.Join(all, "\n")
}

func (w *workspace) reports(texts ...string) {
	w.t.Helper()
	for _, want := range texts {
		if !strings.Contains(w.reported(), want) {
			w.t.Fatalf("no %q in:\n%s", want, w.reported())
		}
	}
}

func TestStacksThatImportAreOrderedPreviewedAndGuarded(t *testing.T) {
	t.Parallel()
	for command, flags := range gatedCommands() {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			w, aws := stackWorkspace(t, map[string]string{
				"net.yaml": stackOf("one"), "db.yaml": stackOf("!ImportValue net-value"),
				"app.yaml":           "Parameters: {From: {Type: String}}\n" + stackOf("{Fn::ImportValue: !Sub '${From}-value'}"),
				"net.component.yaml": stackComponent("net", "region: us-east-1"), "db.component.yaml": stackComponent("db", ""),
				"app.component.yaml": stackComponent("app", "inputs: {From: db}"),
			})
			w.deploysOnOneApproval(aws, command, flags, "one")
			w.push(map[string]string{"net.yaml": stackOf("two")})
			w.runApproving(Failed, command, flags)
			w.reports("net.yaml:2: this changes or removes the export net-value, which is imported by db")
		})
	}
}

const (
	stackRoots = `{"lexicons": ["terraform"], "terraform": {"compose": "auto", "roots": {
		"net": {"dir": "net", "backendConfig": {"path": "TARGETS/net"}}, "edge": {"dir": "edge", "backendConfig": {"path": "TARGETS/edge"}}}}}`
	stackBackend = "terraform {\n backend \"local\" {}\n}\n"
)

// stackReadingNet has the root net, whose output is Out, and the stack app, which reads it.
func stackReadingNet(output string) map[string]string {
	return map[string]string{
		"chant.config.json": stackRoots, "net/main.tf": stackBackend + "output \"Out\" {\n" + output + "\n}\n",
		"edge/main.tf":       stackBackend + "variable \"a\" {}\nvariable \"b\" {}\noutput \"both\" { value = \"${var.a}+${var.b}\" }\n",
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"),
		"app.yaml":           "Parameters: {P: {Type: String}}\n" + stackOf("!Ref P"),
		"app.component.yaml": stackComponent("app", "inputs: {P: {stackOutput: {stack: net, name: Out}}}"),
	}
}
