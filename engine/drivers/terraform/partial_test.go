//go:build e2e || soak

package terraform

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/remotestate"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/workdir"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

func TestNoSecretReachesAPartialValue(t *testing.T) {
	t.Parallel()
	const (
		secret = "correct-horse-battery"
		source = `,{"address":"terraform_data.s","type":"terraform_data","change":{"actions":["no-op"],
			"after":{"input":"` + secret + `"},"after_sensitive":{"input":true}}}`
	)
	for name, tt := range map[string]struct {
		marks, outputMarks, more string
		readsSecrets, shown      bool
		inDiff                   bool // only beside a placeholder, and not in a report
	}{
		"not secret":        {shown: true},
		"marked leaf":       {marks: `,"after_sensitive":{"block":[{"v":true}]}`, outputMarks: `,"after_sensitive":{"v":true}`},
		"marked sibling":    {marks: `,"after_sensitive":{"block":[{"id":true}]}`, outputMarks: `,"after_sensitive":{"id":true}`, inDiff: true},
		"marked before":     {marks: `,"before_sensitive":{"block":true}`, outputMarks: `,"before_sensitive":true`},
		"marked whole":      {marks: `,"after_sensitive":true`, outputMarks: `,"after_sensitive":true`},
		"copied unmarked":   {more: source},
		"reader of secrets": {readsSecrets: true},
	} {
		plan, err := digest.Decode([]byte(`{"resource_changes":[{"address":"a.b","change":{"actions":["update"],
			"after":{"block":[{"v":"` + secret + `"}]},"after_unknown":{"block":[{"id":true}]}` + tt.marks + `}}` + tt.more + `],
			"output_changes":{"o":{"actions":["update"],"after":{"v":"` + secret + `"},"after_unknown":{"id":true}` + tt.outputMarks + `}}}`))
		if err != nil {
			t.Fatal(err)
		}
		var p engine.Planned
		if tt.readsSecrets {
			p.Target.Secrets = []digest.Value{digest.StringOf(secret)}
		}
		reader := (&workdir.Workdir{TF: &sandbox.Runner{}, Remotes: remotestate.NewReader(nil)}).PlanReader(t.Context(), p.Target, planner.Plan{JSON: plan, Secrets: secrets.InPlan(plan)})
		reader.Binder.Config = func() *origins.Config { return nil }
		reader.Modules = func() rootconfig.Modules { return nil }
		alone, err := reader.Describe(p, plan, nil)
		if err != nil {
			t.Fatal(err)
		}
		grouped, err := reader.DescribeMember(plan, false)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range []*plans.Details{&alone.Details, &grouped.Details} {
			masked, _ := json.Marshal(d.Resources)
			if strings.Contains(string(masked), secret) != tt.inDiff {
				t.Errorf("%s: the diff has %s", name, masked)
			}
			d.Resources = nil
		}
		details, err := json.Marshal([]any{alone.Details, grouped.Details})
		if n := strings.Count(string(details), secret); err != nil || n != map[bool]int{true: 4}[tt.shown] {
			t.Errorf("%s: the value is there %d times in %s, %v", name, n, details, err)
		}
		if part, err := json.Marshal(alone.Part); err != nil || strings.Contains(string(part), secret) {
			t.Errorf("%s: the document has the value: %s, %v", name, part, err)
		}
	}
}

func TestPartialValuesOfARealPlan(t *testing.T) {
	t.Parallel()
	const credential = "a-credential-of-the-environment"
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
variable "given" {}
resource "terraform_data" "a" {}
resource "terraform_data" "b" { input = { id = terraform_data.a.id, status = "Enabled", v = var.given } }
resource "terraform_data" "c" { input = { id = terraform_data.a.id, v = sensitive("swordfish") } }
`})
	s.target.Credentials = []string{"TF_VAR_given=" + credential}
	got, err := json.Marshal(s.plan(s.driver()).Details.Partial)
	const want = `[{"address":"terraform_data.b","path":"input","after":{"id":null,"status":"Enabled","v":"***"},"unknown":{"id":true}}]`
	if err != nil || string(got) != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}
