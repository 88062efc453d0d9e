//go:build soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestStacksThatReadASecretNeedNoRound(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"root", "stack", "phase"} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			files := stackReadingNet("value = \"correct-horse\"\nsensitive = true")
			switch source {
			case "stack":
				files["net.yaml"] = "Parameters: {P: {Type: String, NoEcho: true, Default: correct-horse}}\n" + stackOf("!Ref P")
				files["net.component.yaml"] = stackComponent("net", "stack: vault")
			case "phase":
				delete(files, "net.component.yaml")
				files["app.component.yaml"] = component("app", "", "{kind: terraform-apply, root: net}", `{kind: cfn-deploy, template: app.yaml, inputs: {P: "@P1.outputs.Out"}}`)
			}
			w, aws := stackWorkspace(t, files)
			if w.deploysOnOneApproval(aws, "apply", "--writable "+w.targets, "correct-horse"); strings.Contains(w.reported(), "horse") {
				t.Errorf("the secret is shown:\n%s", w.reported())
			}
		})
	}
}

func TestStacksSplitATerraformGroup(t *testing.T) {
	t.Parallel()
	files := stackReadingNet(`value = "one"`)
	files["edge.component.yaml"] = component("edge", "", "{kind: terraform-apply, root: edge, vars: {a: {stackOutput: {stack: net, name: Out}}, b: {stackOutput: {stack: app, name: Out}}}}")
	w, _ := stackWorkspace(t, files)
	w.expect(Refused, w.run("apply", "--writable "+w.targets))
	w.reports(`"capability"`, "app (cfn-deploy) must run between it and the rest of the group")
	w.approve()
	rounds := w.runApproving(Done, "apply", "--writable "+w.targets)
	if state, _ := os.ReadFile(filepath.Join(w.targets, "edge")); len(rounds) != 1 || !strings.Contains(string(state), "one+one") {
		t.Errorf("after the rounds %q, edge has the state %s", rounds, state)
	}
}

func TestStacksFormACycleOnlyThroughRealImports(t *testing.T) {
	t.Parallel()
	for fields, cycle := range map[string]bool{"": true, "region: eu-west-1": false, "inputs: {From: {stackOutput: {stack: c, name: Out}}}": false} {
		w, _ := stackWorkspace(t, map[string]string{
			"a.yaml": "Parameters: {From: {Type: String, Default: b}}\n" + stackOf("{Fn::ImportValue: !Sub '${From}-value'}"),
			"b.yaml": stackOf("!ImportValue a-value"), "c.yaml": stackOf("c"),
			"a.component.yaml": stackComponent("a", fields), "b.component.yaml": stackComponent("b", "region: us-east-1"), "c.component.yaml": stackComponent("c", ""),
		})
		if w.run("apply", ""); strings.Contains(w.reported(), "forms a cycle") != cycle {
			t.Errorf("with %q:\n%s", fields, w.reported())
		}
	}
}
