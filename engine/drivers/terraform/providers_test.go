//go:build e2e || soak

package terraform

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const awsLock = `
provider "registry.terraform.io/hashicorp/aws" {
  version = "5.1.0"
  hashes  = ["h1:x"]
}
`

func TestProvidersOfTheCheckoutNeverGetIntoTheCache(t *testing.T) {
	t.Parallel()
	planted := "roots/net/.terraform/providers/registry.terraform.io/hashicorp/aws/5.1.0/linux_amd64/provider"
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot, planted: "planted"})
	cache := t.TempDir()
	s.plan(s.driver(func(c *Config) { c.CacheDir = cache }))
	if files := filesIn(t, cache); len(files) != 1 || filepath.Base(files[0]) != ".use" {
		t.Errorf("the cache holds %v, want only its lock", files)
	}
}

const fakeAddress = "example.test/chant/fake"

// fakeSite has a root that needs one provider, and a mirror with that provider's archive.
// Init runs no provider, so the package is a line of text.
func fakeSite(t *testing.T) (s *site, d *Driver, archive, zh string) {
	t.Helper()
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	if err := errors.Join(z.AddFS(fstest.MapFS{"terraform-provider-fake": {Data: []byte("genuine"), Mode: 0o755}}), z.Close()); err != nil {
		t.Fatal(err)
	}
	s = newSite(t, map[string]string{"roots/net/main.tf": backend + "terraform {\nrequired_providers {\nfake = { source = \"" + fakeAddress + "\" }\n}\n}\n"})
	dir, name := t.TempDir(), fakeAddress+"/terraform-provider-fake_1.0.0_"+runtime.GOOS+"_"+runtime.GOARCH+".zip"
	s.write(dir, map[string]string{name: packed.String()})
	d = s.driver(func(c *Config) { c.Mirror, c.CacheDir = dir, t.TempDir() })
	return s, d, filepath.Join(dir, name), fmt.Sprintf("zh:%x", sha256.Sum256(packed.Bytes()))
}

// initLocked initialises with these checksums, or with no lock file, and returns the path
// of the installed program.
func (s *site) initLocked(d *Driver, hashes ...string) (string, error) {
	s.t.Helper()
	pin := providers.Pin{Address: fakeAddress, Version: "1.0.0", Hashes: hashes}
	lock := providers.Lock{}
	if len(hashes) > 0 {
		lock[fakeAddress] = pin
	}
	s.write(s.checkout, map[string]string{"roots/net/" + layout.LockFileName: string(lock.Text(nil))})
	w, err := d.opener.Open(s.t.Context(), s.target)
	if err != nil {
		return "", err
	}
	defer w.Close()
	if err := w.Backend.Init(s.t.Context(), nil); err != nil {
		return "", err
	}
	program := filepath.Join(s.checkout, w.Providers.ProvidersDir(), pin.Path(), "terraform-provider-fake")
	if got, err := os.ReadFile(program); string(got) != "genuine" || bytes.Contains(w.Providers.LockText, []byte("hashes")) {
		s.t.Errorf("installed %q (%v) with the lock file %s", got, err, w.Providers.LockText)
	}
	return program, nil
}

func TestProviderIsFetchedOnceAndCheckedAgainstEveryLockFile(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	s, d, archive, zh := fakeSite(t)
	const otherH1, otherZH = "h1:AAAA", "zh:0000"
	program, err := s.initLocked(d, otherH1, otherZH, zh)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.initLocked(d, otherH1, otherZH); err == nil || !tfoutput.Contains(err.Error(), "checksum") {
		t.Errorf("a lock file without the package's checksum gave %v", err)
	}
	if _, err := s.initLocked(d, otherH1, otherZH, zh); err != nil {
		t.Fatal(err)
	}
	s.write("/", map[string]string{program: "changed"})
	if _, err := s.initLocked(d, otherH1, otherZH, zh); err != nil {
		t.Errorf("a damaged cache gave %v", err)
	}
	s.write("/", map[string]string{archive: "a second fetch fails"})
	for _, hashes := range [][]string{{"h1:BBBB", otherZH, zh}, nil} {
		if _, err := s.initLocked(d, hashes...); err != nil {
			t.Errorf("%v: %v", hashes, err)
		}
	}
}

func TestOnlyAnIncompleteLockFileWaitsForAWarmCache(t *testing.T) {
	t.Parallel()
	s, d, _, zh := fakeSite(t)
	if _, err := s.initLocked(d, zh); err != nil {
		t.Fatal(err)
	}
	w, err := d.opener.Open(t.Context(), s.target)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	w.Providers.Pins, err = w.Providers.ReadLock()
	if err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[string]bool{"fake_thing": false, "random_id": true} {
		s.write(s.checkout, map[string]string{"roots/net/more.tf": `resource "` + kind + `" "x" {}`})
		if w.Providers.MayDownload() != want {
			t.Errorf("%s: want %v", kind, want)
		}
	}
}

func TestCachesShareOnlyWhatTheLockFileVerifies(t *testing.T) {
	t.Parallel()
	s, first, archive, zh := fakeSite(t)
	if _, err := s.initLocked(first, zh); err != nil {
		t.Fatal(err)
	}
	h1 := first.opener.Providers.Cache.Allowed(nil)[providers.Pin{Address: fakeAddress, Version: "1.0.0"}.Path()].Hash
	s.write("/", map[string]string{archive: "a second fetch fails"})
	second := s.driver(func(c *Config) {
		c.Mirror, c.CacheDir, c.PeerCaches = first.opener.Host.Config.Mirror, t.TempDir(), filepath.Dir(first.opener.Host.Config.CacheDir)
	})
	if _, err := s.initLocked(second, zh); err == nil {
		t.Error("the other cache's record was trusted")
	}
	if _, err := s.initLocked(second, h1, zh); err != nil {
		t.Error(err)
	}
}

func TestBadLockFilesAreRefused(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"<<<<<<< HEAD\n", `provider "../../.." { version = ".." }`, awsLock + awsLock} {
		if _, err := providers.ParseLock("a/lock.hcl", []byte(text)); err == nil || !strings.Contains(err.Error(), "a/lock.hcl") {
			t.Errorf("%q gave %v", text, err)
		}
	}
}
