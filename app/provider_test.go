//go:build e2e || soak

package app_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/testprovider"
	"github.com/chant-bot/chant/forges/forgetest"
)

// mirror holds the test provider.
var mirror testprovider.Mirror

// newCloudWorld returns a world that uses the test provider, the directory that serves as its cloud, and the server
// settings that locate the provider.
func newCloudWorld(t *testing.T) (w *world, cloud string, tune tuning) {
	t.Helper()
	w = newWorld(t)
	cloud = filepath.Join(w.State, "cloud")
	if err := os.Mkdir(cloud, 0o700); err != nil {
		t.Fatal(err)
	}
	dir, err := mirror.Dir(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return w, cloud, tuning{text: func(text string) string { return text + "providerMirror: " + dir + "\n" }}
}

// inCloud returns the first lines of a root that uses the test provider.
func inCloud(cloud string) string {
	return fmt.Sprintf("terraform {\n  required_providers {\n    probe = { source = %q }\n  }\n}\nprovider \"probe\" { cloud = %q }\n", testprovider.Source, cloud)
}

// proposeTargets opens a pull request that adds targets to the root app, each made
// after the one before.
func (w *world) proposeTargets(cloud string, names ...string) *forgetest.Pull {
	w.t.Helper()
	var b strings.Builder
	b.WriteString(inCloud(cloud))
	for i, name := range names {
		fmt.Fprintf(&b, "resource \"probe_target\" %q {\n  name = %q\n", name, name)
		if i > 0 {
			fmt.Fprintf(&b, "  value = \"after ${probe_target.%s.serial}\"\n", names[i-1])
		}
		b.WriteString("}\n")
	}
	return w.proposeFiles("targets", map[string]string{"roots/app/targets.tf": b.String()})
}

// made tells whether the cloud has a target.
func made(cloud, name string) bool {
	_, err := os.Stat(filepath.Join(cloud, name+".json"))
	return err == nil
}

// pause makes each change of a target write to here, and then wait for a line on on.
//
// A server stops only after its running steps, so the pipes are removed and closed when the test's context ends
// or a failed test stops its server. A change that waits then fails, and later ones do not wait.
func (w *world) pause(cloud, target string) (here, on *os.File) {
	w.t.Helper()
	return w.pipe(filepath.Join(cloud, target+".here")), w.pipe(filepath.Join(cloud, target+".on"))
}

// pipe makes a named pipe and opens it for reading and writing, so that no other open blocks.
func (w *world) pipe(path string) *os.File {
	w.t.Helper()
	must(w.t)(nil, syscall.Mkfifo(path, 0o600))
	f, err := os.OpenFile(path, os.O_RDWR|syscall.O_NONBLOCK, 0)
	if err != nil {
		w.t.Fatal(err)
	}
	remove := sync.OnceFunc(func() {
		_ = os.Remove(path) // first, because opening a pipe without another end blocks
		_ = f.Close()
	})
	w.unpause = append(w.unpause, remove)
	context.AfterFunc(w.ctx, remove)
	w.t.Cleanup(remove)
	return f
}

// reached returns once a paused change has written to its pipe.
func (w *world) reached(here *os.File) {
	w.t.Helper()
	if _, err := here.Read(make([]byte, 16)); err != nil {
		w.t.Fatalf("no change reached the pause: %v", errors.Join(w.ctx.Err(), err))
	}
}
