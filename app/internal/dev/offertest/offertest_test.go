package offertest

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/rules/gates"
)

func TestEveryKindOfGateHasACase(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../rules/gates/kind.go")
	if err != nil {
		t.Fatal(err)
	}
	var declared []gates.Kind
	for _, m := range regexp.MustCompile(`Kind = "(\w+)"`).FindAllStringSubmatch(string(source), -1) {
		declared = append(declared, gates.Kind(m[1]))
	}
	// The terminal's test has the gates of deployments.
	if want := slices.Concat(Kinds, []gates.Kind{gates.Owners, gates.Other}); !slices.Equal(declared, want) {
		t.Errorf("the kinds of gates are %v, and offers are tested at %v", declared, want)
	}
}
