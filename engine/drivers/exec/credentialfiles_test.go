package exec

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Error(err)
	}
}

// rotations replace DIR/token, and put a secret beside it.
var rotations = map[string]func(t *testing.T, dir, text string){
	"as Kubernetes does": func(t *testing.T, dir, text string) {
		t.Helper()
		old, _ := os.Readlink(dir + "/..data")
		write(t, dir+"/.."+text+"/token", text)
		write(t, dir+"/.."+text+"/other", loot)
		err := errors.Join(os.Symlink(".."+text, dir+"/..new"), os.Rename(dir+"/..new", dir+"/..data"))
		if old == "" {
			err = errors.Join(err, os.Symlink("..data/token", dir+"/token"), os.Symlink("..data/other", dir+"/other"))
		} else {
			err = errors.Join(err, os.RemoveAll(dir+"/"+old))
		}
		if err != nil {
			t.Error(err)
		}
	},
	"by a rename": func(t *testing.T, dir, text string) {
		t.Helper()
		write(t, dir+"/other", loot)
		write(t, dir+"/new", text)
		if err := os.Rename(dir+"/new", dir+"/token"); err != nil {
			t.Error(err)
		}
	},
	"in place": func(t *testing.T, dir, text string) {
		t.Helper()
		write(t, dir+"/other", loot)
		write(t, dir+"/token", text)
	},
}

func TestARotatedFileIsReadableAndItsNeighboursAreNot(t *testing.T) {
	t.Parallel()
	// The configuration names the token by its own path, as a kubeconfig does.
	const script = `cat "$1"; echo; for i in $(seq 1200); do test "$(cat "$1")" = second && break; sleep 0.05; done
cat "$1" "$(cut -d= -f2 "$2")"; cat "$3/other" "$3"/..*/other "${1%/*}/other"`
	for _, sandbox := range testWalls(t) {
		for how, rotate := range rotations {
			for _, runner := range []string{"server", "supervisor"} {
				t.Run(sandbox.Name()+" "+how+" under the "+runner, func(t *testing.T) {
					t.Parallel()
					work, volume := workDir(t), workDir(t)
					rotate(t, volume, "before-the-start")
					write(t, volume+"/token.conf", "file="+volume+"/token\n")
					files := CredentialFiles{Sandbox: sandbox}
					defer files.Remove()
					paths := []string{volume + "/token", volume + "/token.conf"}
					shared := strings.Fields(must(files.Share(strings.Join(paths, " "), paths...)))
					cmd := must(files.Wrap(shell(script, shared[0], shared[1], volume), View{ReadWrite: []string{work}}))
					rotate(t, volume, "the-first")
					cmd.OnLine = func(_, line string) {
						if line == "the-first" {
							rotate(t, volume, "second")
						}
					}
					var res Result
					if runner == "server" {
						res = must(Run(t.Context(), cmd))
					} else {
						res = must(must(StartSupervised(t.Context(), t.TempDir(), cmd)).Wait(t.Context()))
					}
					if string(res.Stdout) != "the-first\nsecondsecond" {
						t.Errorf("it read %q\n%s", res.Stdout, res.Stderr)
					}
				})
			}
		}
	}
}

func TestOnlyDataThatCommandsCannotRedirectIsRenewed(t *testing.T) {
	t.Parallel()
	volume, writable, open := workDir(t), workDir(t), workDir(t)
	for _, path := range []string{volume + "/token", writable + "/token", open + "/token"} {
		write(t, path, "token")
	}
	write(t, volume+"/helper", "#!/bin/sh\n")
	err := errors.Join(os.Symlink(volume+"/token", writable+"/link"), os.Symlink(writable+"/link", volume+"/linked"), os.Chmod(open, 0o777))
	if err != nil {
		t.Fatal(err)
	}
	for _, sandbox := range []Wall{bwrap{}, landlocked{}, otherUser{}} {
		for path, want := range map[string]bool{
			volume + "/token": true, open + "/token": sandbox.Name() != WallUser,
			volume + "/linked": false, writable + "/token": false, volume + "/helper": false, volume: false,
		} {
			files := CredentialFiles{Sandbox: sandbox, Writable: []string{writable}}
			must(files.Share(path, path))
			if got := len(files.copies) == 1 && files.copies[0].Renewed; got != want {
				t.Errorf("%s renews %s: %v", sandbox.Name(), path, got)
			}
			files.Remove()
			if _, err := os.Stat(files.Dir()); err == nil {
				t.Errorf("%s is left", files.Dir())
			}
		}
	}
}
