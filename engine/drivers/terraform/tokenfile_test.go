package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

func TestAnApplySeesItsRenewedToken(t *testing.T) {
	t.Parallel()
	inEachSandbox(t, func(t *testing.T, sandbox func(*Config)) {
		t.Helper()
		s := newSite(t, map[string]string{"roots/net/main.tf": backend + `resource "terraform_data" "x" {
  provisioner "local-exec" { command = "cat $TOKEN_FILE" }
}`})
		dir, name := shortDir(t), exec.TokenDirPrefix+"1/aws"
		s.write(dir, map[string]string{name: "expired"})
		file, d := filepath.Join(dir, name), s.driver(sandbox)
		if err := os.Chmod(file, 0o600); err != nil {
			t.Fatal(err)
		}
		s.target.Credentials = []string{"TOKEN_FILE=" + file}
		p := s.plan(d)
		p.Target.Ready = func() error { return os.WriteFile(file, []byte("renewed"), 0o600) }
		if _, err := d.Apply(t.Context(), p, s.lines.add); err != nil || !strings.Contains(s.lines.text(), "renewed") {
			t.Errorf("%v\n%s", err, s.lines.text())
		}
	})
}
