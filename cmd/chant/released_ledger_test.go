//go:build e2e || soak

package main

import (
	"encoding/json"
	"io/fs"
	"os"
	osexec "os/exec"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/record"
)

func TestReleasedRecordsAreReadWhole(t *testing.T) {
	t.Parallel()
	var ledgers []fs.FS
	for _, snapshot := range []string{
		"ff5245b1/killed", "ff5245b1/later", "fe3da051/rewritten", "fe3da051/deployed", "8deae10d/server/ruled", "8deae10d/server/other",
	} {
		ledgers = append(ledgers, releasedLedger(t, "testdata/released/"+snapshot+".bundle"))
	}
	for _, kind := range []struct {
		files string
		read  func(*testing.T, []byte)
		// fields must be in some file, or the fixtures would not test them.
		fields []string
	}{
		{"_merges/prod/*/*", readsWhole(record.ParseMerge), []string{"own", "renamed", "sameCode", "reviewed", "heldRules", "feeds", "readers", "reverts"}},
		{"_applies/prod/*/*", readsWhole(record.ParseApply), []string{"rules", "central"}},
		{"_applies/dev/*/*", readsWhole(record.ParseApply), []string{"approver"}},
		{"_changes/prod/*/*", readsWhole(record.ParseChanges), []string{"ended", "created", "central", "notices"}},
		{"_green-applies/prod.attempt.json", readsWhole(record.ParseAttempt), []string{"token", "void"}},
		{"_green-applies/prod.json", readsWhole(record.ParseApply), []string{"void", "central"}},
		{"_holds/prod.json", readsWhole(record.ParseHolds), []string{"running", "states", "keepsRoots"}},
		{"_repairs/*", readsWhole(record.ParseRepair), []string{"drift", "central"}},
		{"_states/prod.json", readsWhole(record.ParseStates), []string{"idle", "unreviewed", "rewrite"}},
		{"_rewrites/prod/*/*", readsWhole(record.ParseRewrite), []string{"replaced", "rules"}},
		{"_deployments/prod/*/*", readsWhole(record.ParseDeployment), []string{"rules", "resources", "gates", "authors", "merges"}},
		{"_last-deployments/prod.json", readsWhole(record.ParseLastDeployments), []string{"commit"}},
	} {
		t.Run(kind.files, func(t *testing.T) {
			t.Parallel()
			var all strings.Builder
			for _, ledger := range ledgers {
				files, err := fs.Glob(ledger, kind.files)
				noError(t, err)
				for _, file := range files {
					stored, err := fs.ReadFile(ledger, file)
					noError(t, err)
					kind.read(t, stored)
					all.Write(stored)
				}
			}
			for _, field := range kind.fields {
				if !strings.Contains(all.String(), `"`+field+`":`) {
					t.Errorf("no record has the field %s", field)
				}
			}
		})
	}
}

// releasedLedger returns the files of the ledger in a bundle.
func releasedLedger(t *testing.T, bundle string) fs.FS {
	t.Helper()
	_, err := os.Stat(bundle) // for Go's test cache
	noError(t, err)
	dir := t.TempDir()
	clone := osexec.CommandContext(t.Context(), testenv.Program(t, "git"), "clone", "-q", "-b", "chant/lifecycle", bundle, dir)
	if out, err := clone.CombinedOutput(); err != nil {
		t.Fatalf("cloning %s: %v\n%s", bundle, err, out)
	}
	return os.DirFS(dir)
}

type ledgerRecord interface {
	record.Merge | record.Apply | record.Changes | record.Attempt | record.Holds | record.Repair | record.States |
		record.Rewrite | record.Deployment | record.LastDeployments
	JSON() []byte
}

// readsWhole checks that a record loses nothing if it is read and stored again.
func readsWhole[T ledgerRecord](parse func([]byte) (T, error)) func(*testing.T, []byte) {
	return func(t *testing.T, stored []byte) {
		t.Helper()
		parsed, err := parse(stored)
		noError(t, err)
		testenv.ReadWhole(t, stored, json.RawMessage(parsed.JSON()))
	}
}
