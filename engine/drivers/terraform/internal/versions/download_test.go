package versions

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/chant-bot/chant/engine/project"
)

func archive(planner, content string) string {
	var b bytes.Buffer
	if planner == terraform {
		z := zip.NewWriter(&b)
		f, _ := z.Create(planner)
		fmt.Fprint(f, content)
		z.Close()
		return b.String()
	}
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	w.WriteHeader(&tar.Header{Name: planner, Size: int64(len(content))})
	fmt.Fprint(w, content)
	w.Close()
	z.Close()
	return b.String()
}

// mirror serves signed releases on loopback in the vendor's layout.
type mirror struct {
	*Chooser
	downloads atomic.Int32
	tampered  atomic.Bool
}

func newMirror(t *testing.T, planner string) *mirror {
	t.Helper()
	t.Setenv("PATH", t.TempDir())
	key, err := openpgp.NewEntity("test", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err != nil {
		t.Fatal(err)
	}
	site := files{}
	var index []string
	for _, v := range []string{"1.6.1", "1.6.2", "1.7.0", "1.8.0-rc1"} {
		dir, ext, sig := "/terraform/"+v+"/", ".zip", ".sig"
		if planner == tofu {
			dir, ext, sig = "/tofu/v"+v+"/", ".tar.gz", ".gpgsig"
		}
		name, sums := planner+"_"+v+"_"+runtime.GOOS+"_"+runtime.GOARCH+ext, planner+"_"+v+"_SHA256SUMS"
		site[dir+name] = archive(planner, program(v))
		site[dir+sums] = fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(site[dir+name])), name)
		var signature strings.Builder
		if err := openpgp.DetachSign(&signature, key, strings.NewReader(site[dir+sums]), nil); err != nil {
			t.Fatal(err)
		}
		site[dir+sums+sig] = signature.String()
		if planner == tofu {
			index = append(index, fmt.Sprintf(`{"id": %q, "files": [%q, %q, %q]}`, v, name, sums, sums+sig))
			site["/tofu/api.json"] = `{"versions": [` + strings.Join(index, ",") + `]}`
			continue
		}
		site[dir+"index.json"] = fmt.Sprintf(`{"name": "terraform", "version": %q, "shasums": %q, "shasums_signature": %q,
			"builds": [{"os": %q, "arch": %q, "filename": %q, "url": %q}]}`, v, sums, sums+sig, runtime.GOOS, runtime.GOARCH, name, dir+name)
		index = append(index, fmt.Sprintf("%q: %s", v, site[dir+"index.json"]))
		site["/terraform/index.json"] = `{"versions": {` + strings.Join(index, ",") + `}}`
	}
	m := &mirror{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := site[r.URL.Path]
		switch ext := path.Ext(r.URL.Path); {
		case !ok:
			w.WriteHeader(http.StatusNotFound)
		case ext == ".json":
			w.Header().Set("Content-Type", "application/json")
		case ext == ".zip", ext == ".gz":
			m.downloads.Add(1)
			if m.tampered.Load() {
				body = archive(planner, program("1.7.0")+"# changed\n")
			}
		}
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	var public strings.Builder
	armored, _ := armor.Encode(&public, openpgp.PublicKeyType, nil)
	key.Serialize(armored)
	armored.Close()
	m.Chooser = New(Config{Default: planner, DownloadDir: t.TempDir(), Mirror: strings.Replace(server.URL, "://", "://user:hunter2@", 1) + "/"})
	m.publicKey = public.String()
	return m
}

func TestDownloadHappensOnceAndLaterOnesDoNotChangeTheChoice(t *testing.T) {
	for _, planner := range []string{terraform, tofu} {
		m := newMirror(t, planner)
		choose := func(constraint, want string) {
			got, err := m.Choose(t.Context(), request(t, project.Root{}, files{"a/b/main.tf": requires(constraint)}))
			if err != nil || got.Engine() != planner+" "+want {
				t.Errorf("%s: got %v, %v; want %s", constraint, got, err, want)
			}
		}
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() { choose("~> 1.6.0", "1.6.2") })
		}
		wg.Wait()
		choose(">= 1.6", "1.6.2")
		choose(">= 1.7", "1.7.0")
		choose(">= 1.6", "1.6.2")
		if n := m.downloads.Load(); n != 2 {
			t.Errorf("%s: %d downloads, want 2", planner, n)
		}
	}
}

func TestFailedDownloadInstallsNothing(t *testing.T) {
	for _, planner := range []string{terraform, tofu} {
		for want, spoil := range map[string]func(*mirror){
			"checksum":              func(m *mirror) { m.tampered.Store(true) },
			"ignature":              func(m *mirror) { m.publicKey = "" }, // use the vendor's key
			"404":                   func(m *mirror) { m.cfg.Mirror += "/typo" },
			"set terraformDownload": func(m *mirror) { m.cfg.DownloadDir = "" },
		} {
			t.Run(planner+" "+want, func(t *testing.T) {
				m := newMirror(t, planner)
				spoil(m)
				_, err := m.Exact(t.Context(), planner+" 1.7.0")
				wantError(t, err, want)
				if left := m.downloaded(planner); left != nil || strings.Contains(err.Error(), "hunter2") {
					t.Errorf("installed %v, with error %v", left, err)
				}
			})
		}
	}
}
