//go:build e2e || soak

package main

import (
	"os"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReleasedChangeSetOpensWhole(t *testing.T) {
	t.Parallel()
	stored, err := os.ReadFile("testdata/released/change-set.json")
	noError(t, err)
	document, err := changeset.Parse(stored)
	noError(t, err)
	testenv.ReadWhole(t, stored, document)
}
