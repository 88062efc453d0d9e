//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/project"
)

func TestAnApplySeesItsRenewedToken(t *testing.T) {
	t.Parallel()
	inEachSandbox(t, func(t *testing.T, sandbox func(*Config)) {
		t.Helper()
		s := newSite(t, map[string]string{"roots/net/main.tf": backend + `resource "terraform_data" "x" {
  provisioner "local-exec" { command = "cat $TOKEN_FILE; echo rotate now; for i in $(seq 1200); do grep -q second $ROTATED && break; sleep 0.05; done; cat ${file("path")}" }
}`})
		dir, name := shortDir(t), exec.TokenDirPrefix+"1/aws"
		s.write(dir, map[string]string{name: "expired", "rotated": "first", "next": "second content"})
		file, d := filepath.Join(dir, name), s.driver(sandbox)
		if err := os.Chmod(file, 0o600); err != nil {
			t.Fatal(err)
		}
		s.target.Credentials = []string{"TOKEN_FILE=" + file, "ROTATED=" + dir + "/rotated"}
		s.target.Root.Hooks = project.Hooks{BeforeInit: []string{`printf %s "$ROTATED" >path`}} // the plan stores that path
		p := s.plan(d)
		p.Target.Ready = func() error { return os.WriteFile(file, []byte("renewed"), 0o600) }
		out, err := d.Apply(t.Context(), p, func(line string) {
			s.lines.add(line)
			if strings.HasSuffix(line, "rotate now") {
				_ = os.Rename(dir+"/next", dir+"/rotated")
			}
		})
		if err != nil || out.Error != "" {
			t.Fatal(out.Error, err)
		}
		wantAll(t, s.lines.text(), "renewed", "second content")
	})
}
