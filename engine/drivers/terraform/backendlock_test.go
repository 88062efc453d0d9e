package terraform

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

func TestWhichBackendsExcludeOtherMachines(t *testing.T) {
	t.Parallel()
	for backend, want := range map[string]bool{
		`s3 {"use_lockfile": null, "dynamodb_table": null}`: false, `s3 {"use_lockfile": true}`: true, `s3 {"dynamodb_table": "locks"}`: true,
		`http {"lock_address": null}`: false, `http {"lock_address": "https://example.test/lock"}`: true,
		`consul {"lock": null}`: true, `consul {"lock": false}`: false,
		`gcs {}`: true, `local {}`: false, ` {}`: false,
	} {
		kind, text, _ := strings.Cut(backend, " ")
		config, err := digest.Decode([]byte(text))
		if got := locksState(kind, config); err != nil || got != want {
			t.Errorf("%s: %v, %v", backend, got, err)
		}
	}
}

func TestAnApplyWithoutItsFilesHasAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	p := engine.Planned{Target: engine.Target{RunDir: filepath.Join(t.TempDir(), "elsewhere")}}
	if out, found, err := new(Driver).Recover(t.Context(), p); err != nil || !found || !out.Unknown {
		t.Errorf("got %+v, %v, %v", out, found, err)
	}
}
