package backends

import (
	"strings"
	"testing"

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
