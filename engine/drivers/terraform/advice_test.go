//go:build e2e || soak

package terraform

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/report"
)

func TestAPlanThatNeedsTargetSaysWhatReplacesIt(t *testing.T) {
	t.Parallel()
	for argument, want := range map[string][]string{
		"for_each = toset([terraform_data.a.id])": {tfoutput.InPlaceOfTarget},
		"count = length(terraform_data.a.id)":     {tfoutput.InPlaceOfTarget},
		"count = -1":                              nil,
	} {
		t.Run(argument, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
resource "terraform_data" "a" {}
resource "terraform_data" "b" { ` + argument + ` }
`})
			_, err := s.driver().Plan(t.Context(), s.target, nil)
			if err == nil {
				t.Fatal("it planned")
			}
			if _, got := report.SplitAdvice(err.Error()); !slices.Equal(got, want) {
				t.Errorf("advice %q in: %v", got, err)
			}
		})
	}
}
