package deployable

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

// Package workspacecheck tests the other findings, on real files.
func TestObstaclesThatDependOnTheTool(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		binary string
		code   Code
		want   string
	}{
		"OpenTofu needs a state":         {"tofu", Code{StateInCheckout: true}, "remote backend"},
		"choudoufu may have none":        {"choudoufu", Code{StateInCheckout: true}, ""},
		"Terragrunt completes a backend": {"tofu", Code{Terragrunt: true, BackendLacks: []string{"key"}}, ""},
		"a refused unit":                 {"tofu", Code{Terragrunt: true, UnitProblem: "simplify it", StateInCheckout: true}, "simplify it"},
	} {
		tt.code.Inputs = []string{"app/main.tf"}
		p := Project{Code: map[string]Code{"app": tt.code}}
		p.Config = &project.Config{Terraform: &project.Terraform{Binary: tt.binary}}
		got := p.obstacle(project.Root{Name: "app"})
		if (len(got) == 0) != (tt.want == "") || len(got) > 0 && !strings.HasSuffix(got[0].Message, tt.want) {
			t.Errorf("%s: got %v, want %q", name, got, tt.want)
		}
	}
}
