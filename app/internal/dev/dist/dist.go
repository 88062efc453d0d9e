// Package dist builds release archives.
package dist

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/chant-bot/chant/app/internal/install/completion"
)

// Platform is a GOOS and a GOARCH.
type Platform struct{ OS, Arch string }

// Host returns the platform of this process.
func Host() Platform { return Platform{runtime.GOOS, runtime.GOARCH} }

// Release is one version of a checkout.
type Release struct {
	Source  string // root of the checkout
	Out     string // directory for the archives
	Version string // such as v1.2.3
	// Quick builds with the default compiler flags, to reuse the build cache. It is for tests.
	Quick bool
}

// Build compiles chant for a platform and returns the path of its archive.
func (r Release) Build(ctx context.Context, p Platform) (string, error) {
	if err := r.check(); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "chant-dist-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary := filepath.Join(dir, "chant")
	build := exec.CommandContext(ctx, "go", "build", "-o", binary, "-ldflags", "-s -w -X main.release="+r.Version)
	build.Dir, build.Env = r.Source, append(build.Environ(), "GOOS="+p.OS, "GOARCH="+p.Arch)
	if !r.Quick {
		build.Args, build.Env = append(build.Args, "-trimpath"), append(build.Env, "CGO_ENABLED=0")
	}
	build.Args = append(build.Args, "./cmd/chant")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building for %s/%s: %w\n%s", p.OS, p.Arch, err, out)
	}
	return r.Package(binary, p)
}

func (r Release) check() error {
	if r.Version == "" || semver.Canonical(r.Version) != r.Version {
		return fmt.Errorf("invalid version %q; use one such as v1.2.3 or v1.2.3-rc.1", r.Version)
	}
	return nil
}

// Package writes chant_VERSION_OS_ARCH.tar.gz for a binary and returns its path. The archive has
// chant, LICENSE, README.md and completions/ at its top. Equal files give an equal archive.
func (r Release) Package(binary string, p Platform) (string, error) {
	if err := r.check(); err != nil {
		return "", err
	}
	var packed bytes.Buffer
	compressed := gzip.NewWriter(&packed)
	archive := tar.NewWriter(compressed)
	for _, f := range []struct {
		name string
		mode int64
		read func(string) ([]byte, error)
		from string
	}{
		{"chant", 0o755, os.ReadFile, binary},
		{"LICENSE", 0o644, os.ReadFile, filepath.Join(r.Source, "LICENSE")},
		{"README.md", 0o644, os.ReadFile, filepath.Join(r.Source, "README.md")},
		{"completions/chant.bash", 0o644, completion.Script, "bash"},
		{"completions/_chant", 0o644, completion.Script, "zsh"},
		{"completions/chant.fish", 0o644, completion.Script, "fish"},
	} {
		content, err := f.read(f.from)
		if err != nil {
			return "", err
		}
		// GNU tar warns about the time 0.
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(content)), ModTime: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
		if err := archive.WriteHeader(header); err != nil {
			return "", err
		}
		if _, err := archive.Write(content); err != nil {
			return "", err
		}
	}
	if err := errors.Join(archive.Close(), compressed.Close()); err != nil {
		return "", err
	}
	return r.write(fmt.Sprintf("chant_%s_%s_%s.tar.gz", strings.TrimPrefix(r.Version, "v"), p.OS, p.Arch), packed.Bytes())
}

// WriteChecksums writes checksums.txt in the format of sha256sum and returns its path.
func (r Release) WriteChecksums(archives []string) (string, error) {
	var sums bytes.Buffer
	for _, path := range archives {
		content, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content), filepath.Base(path))
	}
	return r.write("checksums.txt", sums.Bytes())
}

func (r Release) write(name string, content []byte) (string, error) {
	if err := os.MkdirAll(r.Out, 0o750); err != nil {
		return "", err
	}
	path := filepath.Join(r.Out, name)
	return path, os.WriteFile(path, content, 0o644) //nolint:gosec // for publishing
}

// GitVersion names a checkout after its version tag: v1.2.3 at the tag, and v1.2.3-4-gabcdef0 four
// commits later. Without a tag it is v0.0.0-gabcdef0. Uncommitted changes add -dirty.
func GitVersion(ctx context.Context, dir string) (string, error) {
	describe := exec.CommandContext(ctx, "git", "describe", "--tags", "--match", "v[0-9]*", "--always", "--dirty")
	describe.Dir = dir
	out, err := describe.Output()
	if err != nil {
		return "", fmt.Errorf("cannot read the version from git (%w); set VERSION=v1.2.3", err)
	}
	version := strings.TrimSpace(string(out))
	if !strings.HasPrefix(version, "v") {
		version = "v0.0.0-g" + version
	}
	return version, nil
}
