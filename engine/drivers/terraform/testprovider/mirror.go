// Package testprovider builds the provider that tests of real plans and applies use. Its source is a separate module,
// in the driver's testdata/provider, so that chant does not depend on the provider's libraries. Only tests use it.
package testprovider

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
)

// Source is the provider's address, as required_providers names it.
const Source = "example.test/chant/probe"

// Version is the provider's only version.
const Version = "1.0.0"

// Mirror is a filesystem mirror that has the provider. The zero value builds it on first use. TestMain must call
// Remove.
type Mirror struct {
	once sync.Once
	dir  string
	err  error
}

// Dir is the mirror's path. Any user may read it.
func (m *Mirror) Dir(ctx context.Context) (string, error) {
	m.once.Do(func() { m.err = m.build(ctx) })
	return m.dir, m.err
}

// Remove removes what was built.
func (m *Mirror) Remove() error {
	if m.dir == "" {
		return nil
	}
	return os.RemoveAll(m.dir)
}

func (m *Mirror) build(ctx context.Context) error {
	const driver = "github.com/chant-bot/chant/engine/drivers/terraform"
	source, err := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", driver).Output()
	if err != nil {
		return fmt.Errorf("finding the test provider: %w", err)
	}
	m.dir, err = os.MkdirTemp("", "chant-mirror-")
	if err != nil {
		return err
	}
	if err := os.Chmod(m.dir, 0o755); err != nil { //nolint:gosec // a sandbox that switches users must read it
		return err
	}
	binary := filepath.Join(m.dir, filepath.FromSlash(Source), Version, runtime.GOOS+"_"+runtime.GOARCH, "terraform-provider-probe_v"+Version)
	build := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-o", binary, ".")
	build.Dir = filepath.Join(strings.TrimSpace(string(source)), "testdata", "provider")
	// Listing the sources makes go test discard a cached result when one changes.
	if _, err := os.ReadDir(build.Dir); err != nil {
		return err
	}
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building the test provider: %w: %s", err, out)
	}
	return nil
}
