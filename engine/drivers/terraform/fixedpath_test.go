//go:build e2e || soak

package terraform

import (
	"context"
	"errors"
	"os"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

func TestAPlanWaitsForAnApplyOnlyIfItShowsItsPath(t *testing.T) {
	t.Parallel()
	wall, err := exec.DetectWall(t.Context(), exec.WallNone)
	if err != nil {
		t.Fatal(err)
	}
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `resource "terraform_data" "d" {}`})
	started, goOn := s.fifo("started"), s.fifo("go-on")
	d := s.driver(func(c *Config) { c.Wall = wall }, s.wrapped(`[ $1 != apply ] || { echo >`+started+`; read -r _ <`+goOn+`; }`))
	s.fresh(d)
	p, applied := s.plan(d), make(chan error)
	go func() {
		_, err := d.Apply(context.WithoutCancel(t.Context()), p, nil)
		applied <- err
	}()
	if _, err := os.ReadFile(started); err != nil {
		t.Fatal(err)
	}

	s.fresh(d)
	s.target.PlanOnly = true
	s.replan(d)

	withPath := backend + `resource "terraform_data" "d" { input = path.cwd }`
	s.fresh(d)
	if err := os.WriteFile(s.target.ProjectDir+"/roots/net/main.tf", []byte(withPath), 0o600); err != nil {
		t.Fatal(err)
	}
	s.target.RunDir = shortDir(t)
	if _, err := d.planIn(t.Context(), s.target, true, nil); !errors.Is(err, sandbox.ErrShowsPath) {
		t.Errorf("a plan with the spare path in a value gave %v", err)
	}
	if err := errors.Join(os.WriteFile(goOn, []byte("\n"), 0o600), <-applied); err != nil {
		t.Fatal(err)
	}
}
