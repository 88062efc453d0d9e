package offertest

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/applygates"
)

func TestEveryKindOfGateHasACase(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../../../engine/applygates/kind.go")
	if err != nil {
		t.Fatal(err)
	}
	var declared []applygates.Kind
	for _, m := range regexp.MustCompile(`Kind = "(\w+)"`).FindAllStringSubmatch(string(source), -1) {
		declared = append(declared, applygates.Kind(m[1]))
	}
	// The gates of deployments are tested in app/cli.
	if want := slices.Concat(Kinds, []applygates.Kind{applygates.Owners, applygates.Other}); !slices.Equal(declared, want) {
		t.Errorf("the kinds of gates are %v, and offers are tested at %v", declared, want)
	}
}
