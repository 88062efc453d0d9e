package main

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

// registry serves the AWS provider on loopback, signed, and counts its downloads.
type registry struct {
	*httptest.Server
	source, version string
	lockFile        string // its text, with the hashes that init would record
	caFile          string
	downloads       atomic.Int32
}

// newRegistry packs a provider binary of an unpacked mirror into dir and serves it.
func newRegistry(dir, binary string) (*registry, error) {
	archive := filepath.Join(dir, "aws.zip")
	zipSum, binarySum, err := pack(archive, binary)
	if err != nil {
		return nil, fmt.Errorf("packing %s: %w", binary, err)
	}
	sums := fmt.Sprintf("%x  aws.zip\n", zipSum)
	key, signature, err := sign(sums)
	if err != nil {
		return nil, err
	}
	r := &registry{version: filepath.Base(filepath.Dir(filepath.Dir(binary))), caFile: filepath.Join(dir, "ca.pem")}
	target := fmt.Sprintf(`"os": %q, "arch": %q`, runtime.GOOS, runtime.GOARCH)
	mux := http.NewServeMux()
	for route, body := range map[string]string{
		"/.well-known/terraform.json": `{"providers.v1": "/v1/"}`,
		"/v1/hashicorp/aws/versions":  fmt.Sprintf(`{"versions": [{"version": %q, "protocols": ["5.0"], "platforms": [{%s}]}]}`, r.version, target),
		"/v1/hashicorp/aws/{version}/download/": fmt.Sprintf(`{%s, "protocols": ["5.0"], "filename": "aws.zip", "download_url": "/aws.zip", "shasum": "%x",
			"shasums_url": "/sums", "shasums_signature_url": "/signature", "signing_keys": {"gpg_public_keys": [{"ascii_armor": %q}]}}`, target, zipSum, key),
		"/sums":      sums,
		"/signature": signature,
	} {
		mux.HandleFunc(route, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, body)
		})
	}
	mux.HandleFunc("/aws.zip", func(w http.ResponseWriter, req *http.Request) {
		if req.Method == http.MethodGet {
			r.downloads.Add(1)
		}
		http.ServeFile(w, req, archive)
	})
	r.Server = httptest.NewTLSServer(mux)
	r.source = r.Listener.Addr().String() + "/hashicorp/aws"
	h1 := sha256.Sum256(fmt.Appendf(nil, "%x  %s\n", binarySum, filepath.Base(binary)))
	r.lockFile = fmt.Sprintf("provider %q {\n  version = %q\n  hashes = [\n    \"h1:%s\",\n    \"zh:%x\",\n  ]\n}\n",
		r.source, r.version, base64.StdEncoding.EncodeToString(h1[:]), zipSum)
	if err := os.WriteFile(r.caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.Certificate().Raw}), 0o600); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// pack writes a zip file without compression, which would take a minute.
func pack(archive, binary string) (zipSum, binarySum []byte, err error) {
	in, err := os.Open(binary)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = in.Close() }()
	out, err := os.Create(archive)
	if err != nil {
		return nil, nil, err
	}
	outer, inner := sha256.New(), sha256.New()
	z := zip.NewWriter(io.MultiWriter(out, outer))
	header := &zip.FileHeader{Name: filepath.Base(binary)}
	header.SetMode(0o755)
	entry, err := z.CreateHeader(header)
	if err == nil {
		_, err = io.Copy(io.MultiWriter(entry, inner), in)
	}
	err = errors.Join(err, z.Close(), out.Close())
	return outer.Sum(nil), inner.Sum(nil), err
}

func sign(text string) (publicKey, signature string, err error) {
	key, err := openpgp.NewEntity("bench", "", "", nil)
	if err != nil {
		return "", "", err
	}
	var public, signed bytes.Buffer
	armored, err := armor.Encode(&public, openpgp.PublicKeyType, nil)
	if err != nil {
		return "", "", err
	}
	err = errors.Join(key.Serialize(armored), armored.Close(), openpgp.DetachSign(&signed, key, strings.NewReader(text), nil))
	return public.String(), signed.String(), err
}
