//go:build e2e || soak

package versions

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// signedReleases returns the files of the image's other programs by name, and the fingerprint of a new signing key.
func signedReleases(t *testing.T) (site files, fingerprint string) {
	t.Helper()
	key, err := openpgp.NewEntity("test", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err != nil {
		t.Fatal(err)
	}
	sum := func(name string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(site[name]))) }
	conftest, terragrunt := "conftest_1.2.3_Linux_"+strings.Replace(runtime.GOARCH, "amd64", "x86_64", 1)+".tar.gz", "terragrunt_linux_"+runtime.GOARCH
	site = files{conftest: archive("conftest", "conftest"), "kubectl": "kubectl", terragrunt: "terragrunt"}
	site["checksums.txt"], site["kubectl.sha256"] = sum(conftest)+"  "+conftest+"\n", sum("kubectl")
	site["SHA256SUMS"] = sum(terragrunt) + "  " + terragrunt + "\n" + sum("kubectl") + "  " + terragrunt + ".zip\n"
	var signature, public strings.Builder
	if err := openpgp.DetachSign(&signature, key, strings.NewReader(site["SHA256SUMS"]), nil); err != nil {
		t.Fatal(err)
	}
	armored, _ := armor.Encode(&public, openpgp.PublicKeyType, nil)
	key.Serialize(armored)
	armored.Close()
	site["SHA256SUMS.gpgsig"], site["terragrunt-signing-key.asc"] = signature.String(), public.String()+"\n"
	return site, fmt.Sprintf("%X", key.PrimaryKey.Fingerprint)
}

func TestTheImageInstallsOnlyVerifiedPrograms(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"curl", "gpg", "gpgv"} {
		testenv.Program(t, name)
	}
	site, key := signedReleases(t)
	_, otherKey := signedReleases(t)
	for _, c := range []struct{ program, changed, key, refusal string }{
		{"conftest", "", key, ""},
		{"kubectl", "", key, ""},
		{"terragrunt", "", key, ""},
		{"conftest", "conftest_*", key, "published checksum"},
		{"kubectl", "kubectl", key, "published checksum"},
		{"terragrunt", "terragrunt_*", key, "published checksum"},
		{"terragrunt", "SHA256SUMS", key, "no valid signature"},
		{"terragrunt", "", otherKey, "no valid signature"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, site[path.Base(r.URL.Path)])
			if changed, _ := path.Match(c.changed, path.Base(r.URL.Path)); changed {
				fmt.Fprint(w, "changed")
			}
		}))
		dir := t.TempDir()
		cmd := exec.CommandContext(t.Context(), "../../../../../.container/download", c.program, "1.2.3", dir, server.URL)
		cmd.Env = append(cmd.Environ(), "TERRAGRUNT_KEY="+c.key, "no_proxy=*")
		out, err := cmd.CombinedOutput()
		server.Close()
		installed, _ := os.ReadFile(filepath.Join(dir, c.program))
		if ok := c.refusal == ""; (err == nil) != ok || (string(installed) == c.program) != ok || !strings.Contains(string(out), c.refusal) {
			t.Errorf("%+v: %v, installed %q\n%s", c, err, installed, out)
		}
	}
}
