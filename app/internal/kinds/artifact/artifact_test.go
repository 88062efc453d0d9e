package artifact

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// store is an S3 with one bucket for each member.
type store struct {
	mu      sync.Mutex
	hashes  map[string]string // by path
	written map[string]string // the last content, by bucket and instance
	read    map[string]string // the last path, likewise
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if bucket := strings.Trim(r.URL.Path, "/"); !strings.Contains(bucket, "/") {
		if bucket == "missing" {
			w.WriteHeader(http.StatusNotFound)
		}
		return
	}
	at := path.Dir(path.Dir(r.URL.Path[1:]))
	s.read[at] = r.URL.Path
	switch {
	case at == "denied":
		w.WriteHeader(http.StatusForbidden)
	case r.Method != http.MethodHead:
		s.hashes[r.URL.Path], s.written[at] = r.Header.Get("X-Amz-Meta-Sha256"), string(body)
	case s.hashes[r.URL.Path] == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		w.Header().Set("X-Amz-Meta-Sha256", s.hashes[r.URL.Path])
	}
}

func newStore(t *testing.T) (*store, []string) {
	t.Helper()
	s := &store{hashes: map[string]string{}, written: map[string]string{}, read: map[string]string{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	return s, []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test"}
}

func TestConformance(t *testing.T) {
	t.Parallel()
	s, credentials := newStore(t)
	kindtest.Run(t, kindtest.Fixture{
		Kind: Publish(), Credentials: credentials, ContentAddressed: true,
		Step: func(member, value string) (map[string]string, map[string]string) {
			return map[string]string{"from": "app.bin", "to": member}, map[string]string{"app.bin": value}
		},
		Deployed: func(_ *testing.T, target engine.Target) string {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.written[path.Join(target.Member, target.Instance)]
		},
		Drift: func(_ *testing.T, target engine.Target, value string) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.hashes[s.read[target.Member]], s.written[target.Member] = value, value
		},
	})
}

func zipTarget(t *testing.T, to, source string) engine.Target {
	t.Helper()
	target := kindtest.Target(t, "app", map[string]string{"from": "archive:app.zip", "to": to},
		map[string]string{"src/bootstrap": "#!/bin/sh\n", "src/é/.env": "A=1\r\n", "lib/util.py": "pass\n"})
	target.Input["package"] = digest.ObjectOf(map[string]digest.Value{"source": digest.StringOf(source)})
	at := func(name string) string { return filepath.Join(target.ProjectDir, name) }
	if err := errors.Join(os.Chmod(at("src/bootstrap"), 0o700), os.Symlink("../lib", at("src/lib")), os.Symlink(t.TempDir(), at("outside")), os.Symlink(".", at("loop"))); err != nil {
		t.Fatal(err)
	}
	return target
}

func TestZipIsReproducible(t *testing.T) {
	t.Parallel()
	var data bytes.Buffer
	o, err := build(zipTarget(t, "s3://bucket/app/", "./src/"), &data)
	// The key must not change: unchanged code would point to an object that was never published.
	if want := "s3://bucket/app/8cc012f2ee083548a761acfce5e25d232264a0dff7d40598152bb1971d698d7b/app.zip"; err != nil || o.uri() != want {
		t.Fatalf("got %s, %v; want %s", o.uri(), err, want)
	}
	archive, err := zip.NewReader(bytes.NewReader(data.Bytes()), int64(data.Len()))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range archive.File {
		got = append(got, fmt.Sprintf("%s %o %d", f.Name, f.Mode(), f.UncompressedSize64))
	}
	if want := []string{"bootstrap 755 10", "lib/util.py 644 5", "é/.env 644 5"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	_, credentials := newStore(t)
	for want, target := range map[string]engine.Target{
		"grant s3:GetObject":     zipTarget(t, "denied", "src"),
		"must be a bucket name":  zipTarget(t, "https://example.test/", "src"),
		"outside the repository": zipTarget(t, "bucket", "../.."),
		"path escapes":           zipTarget(t, "bucket", "outside"),
		"remove the link":        zipTarget(t, "bucket", "loop"),
	} {
		target.Credentials = credentials
		_, err := driver{}.Plan(t.Context(), target, nil)
		if _, told := errors.AsType[*engine.Told](err); !told || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAMissingBucketIsAWarning(t *testing.T) {
	t.Parallel()
	_, credentials := newStore(t)
	for bucket, want := range map[string]int{"missing": 1, "bucket": 0} {
		target := zipTarget(t, bucket, "src")
		target.Credentials = credentials
		if p, err := (driver{}).Plan(t.Context(), target, nil); err != nil || len(p.Warnings) != want {
			t.Errorf("%s: warnings %q, %v", bucket, p.Warnings, err)
		}
	}
}

func TestAModifiedArtifactIsNotUploaded(t *testing.T) {
	t.Parallel()
	s, credentials := newStore(t)
	target := zipTarget(t, "bucket", "src")
	target.Credentials = credentials
	p, err := driver{}.Plan(t.Context(), target, nil)
	if err := errors.Join(err, os.WriteFile(savedFile(target), []byte("other"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if out, err := (driver{}).Apply(t.Context(), p, nil); err != nil || out.Error == "" || len(s.written) > 0 {
		t.Errorf("Apply = %+v, %v; uploaded %v", out, err, s.written)
	}
}
