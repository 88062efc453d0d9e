package dist

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTheEntrypointPassesInputArgumentsAndExitCode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, os.Symlink("/bin/sh", filepath.Join(dir, "chant")))
	entrypoint := script(t, "../.container/entrypoint")
	// The entrypoint waits for any apply on the machine, so this grep hides those of other tests.
	must(t, os.Symlink("/bin/false", filepath.Join(dir, "grep")))
	for command, want := range map[string]string{
		`echo input | "$0" -c 'cat; echo "$0"; exit 3' 'two words'`: "input\ntwo words\n3",
		`"$0" -c 'echo started' <&-`:                                "started\n0",
	} {
		got := output(t, dir, "env", "PATH="+dir+":"+os.Getenv("PATH"), "sh", "-c", command+"; echo $?", entrypoint)
		if got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
