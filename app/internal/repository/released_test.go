package repository

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestReleasedRuleCopiesAreReadWhole(t *testing.T) {
	t.Parallel()
	bundle, err := os.ReadFile("../../../cmd/chant/testdata/released/fe3da051/rewritten.bundle")
	if err != nil {
		t.Fatal(err)
	}
	remote := gittest.Bare(t)
	if err := os.WriteFile(filepath.Join(remote, "bundle"), bundle, 0o600); err != nil {
		t.Fatal(err)
	}
	gittest.Run(t, remote, "fetch", "-q", "bundle", "refs/*:refs/*")
	file := func(path string) []byte { return []byte(gittest.Run(t, remote, "show", "chant/lifecycle:"+path)) }

	list := file(rulesInForcePath("", "prod"))
	inForce, err := parseRulesInForce(list)
	if err != nil || len(inForce.Commits) != 2 {
		t.Fatalf("got %v, %v; want the rules of the tip and of the lost commit", inForce.Commits, err)
	}
	testenv.ReadWhole(t, list, inForce)
	for _, commit := range inForce.Commits {
		stored := file(storedRulesPath("", "prod", commit))
		rules, err := parseStoredRules(stored)
		if err != nil {
			t.Fatal(err)
		}
		testenv.ReadWhole(t, stored, rules)
	}
}
