package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/report"
)

const sharedModules = 20

const scaleModule = `variable "name" {}
resource "terraform_data" "this" { input = "m%02d ${var.name}" }
output "name" { value = terraform_data.this.output }
`

const scaleRoot = `terraform {
  backend "local" {}
}
module "a" {
  source = "../../modules/m%02[2]d"
  name   = %[1]q
}
module "b" {
  source = "../../modules/m%02[3]d"
  name   = module.a.name
}
module "c" {
  source = "../../modules/m%02[4]d"
  name   = module.b.name
}
resource "terraform_data" "this" { input = %[5]d }
output "name" { value = module.c.name }
`

// scale compares the plan of one changed root in a large and a small repository.
func scale(ctx context.Context, b *bench) error {
	return compareSizes(ctx, b, &monorepo{b: b, roots: 10}, &monorepo{b: b, roots: b.of(1000, 50)})
}

// scaleByRule is scale with roots that one rule declares.
func scaleByRule(ctx context.Context, b *bench) error {
	return compareSizes(ctx, b, &monorepo{b: b, roots: 10, ruled: true}, &monorepo{b: b, roots: b.of(2000, 50), ruled: true})
}

func compareSizes(ctx context.Context, b *bench, few, many *monorepo) error {
	if err := errors.Join(many.create(ctx), few.create(ctx)); err != nil {
		return err
	}
	taken, err := inTurn(1+b.of(9, 2), func() (float64, error) { return many.timePlan(ctx) }, func() (float64, error) { return few.timePlan(ctx) })
	if err != nil {
		return err
	}
	among, ratios := fmt.Sprintf("1 changed root among %d", many.roots), over(taken[0], taken[1])
	b.note(among, taken[0][1:], " s")
	b.note("1 changed root among 10", taken[1][1:], " s")
	b.note(among+", of among 10: first plan", ratios[:1], ratio)
	b.note(among+", of among 10: processor time", over(many.cpu, few.cpu)[1:], ratio)
	b.atMost(among+", of among 10", ratios[1:], 1.5, ratio)
	return nil
}

// monorepo is a clone whose roots each call three shared modules. A pull request changes the first root.
type monorepo struct {
	b     *bench
	roots int
	ruled bool
	dir   string
	cpu   []float64 // seconds, by plan
	env   []string  // more variables for its commands
}

func (m *monorepo) root(i, value int) (file, text string) {
	return "roots/" + rootName(i) + "/main.tf", fmt.Sprintf(scaleRoot, rootName(i), i%sharedModules, (i+7)%sharedModules, (i+13)%sharedModules, value)
}

func (m *monorepo) state(i int) string { return filepath.Join(m.dir, "state", rootName(i)+".tfstate") }

// create applies only the first root, because the plan reads no other state.
func (m *monorepo) create(ctx context.Context) (err error) {
	m.dir, err = m.b.tempDir("scale")
	if err != nil {
		return err
	}
	files := map[string]string{"chant.workspace.json": declaration}
	for i := range sharedModules {
		files[fmt.Sprintf("modules/m%02d/main.tf", i)] = fmt.Sprintf(scaleModule, i)
	}
	roots := make([]string, m.roots)
	for i := range roots {
		name := rootName(i)
		file, text := m.root(i, 0)
		if files[file] = text; !m.ruled {
			files[name+".component.json"] = fmt.Sprintf(component, name, name)
		}
		roots[i] = fmt.Sprintf(`%q: {"dir": "roots/%[1]s", "backendConfig": {"path": %q}}`, name, m.state(i))
	}
	files["chant.config.json"] = `{"terraform": {"roots": {` + strings.Join(roots, ",\n") + "}}}"
	if m.ruled {
		files["chant.config.json"] = fmt.Sprintf(`{"terraform": {"rules": [{"match": "roots/{name}", "backendConfig": {"path": %q}}]}}`, filepath.Join(m.dir, "state", "{name}.tfstate"))
	}
	for name, text := range files {
		file := filepath.Join(m.dir, "origin", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			return err
		}
	}
	first := "-chdir=roots/" + rootName(0)
	for _, args := range [][]string{
		{"git", "init", "-q", "-b", "main"},
		{"git", "add", "-A"},
		{"git", "commit", "-qm", "Start"},
		{"git", "clone", "-q", "--no-local", ".", "../clone"},
		{"git", "-C", "../clone", "switch", "-qc", "change"},
		{m.b.terraform, first, "init", "-backend-config=path=" + m.state(0)},
		{m.b.terraform, first, "apply", "-auto-approve"},
	} {
		if _, _, err := m.run(ctx, "origin", args...); err != nil {
			return err
		}
	}
	return nil
}

// timePlan commits a new value, so that no commit is planned twice, and returns the seconds of its plan.
func (m *monorepo) timePlan(ctx context.Context) (float64, error) {
	file, text := m.root(0, len(m.cpu)+1)
	if err := os.WriteFile(filepath.Join(m.dir, "clone", file), []byte(text), 0o600); err != nil {
		return 0, err
	}
	if _, _, err := m.run(ctx, "clone", "git", "commit", "-qam", "Change"); err != nil {
		return 0, err
	}
	begin := time.Now()
	out, cpu, err := m.run(ctx, "clone", m.b.chant, "components", "pr-plan", "--base", "origin/main", "--pr", "1", "--json",
		"--terraform", m.b.terraform, "--writable", filepath.Dir(m.state(0)))
	took := time.Since(begin)
	var r report.Report
	if err == nil {
		err = json.Unmarshal(out, &r)
	}
	if err != nil {
		return 0, err
	}
	if r.Status != report.Planned || len(r.Members) != 1 || r.Members[0].Member != rootName(0) || r.Members[0].Counts.Update != 1 {
		return 0, fmt.Errorf("the plan is not one update of root %s: %s", rootName(0), out)
	}
	m.cpu = append(m.cpu, cpu.Seconds())
	return took.Seconds(), nil
}

func (m *monorepo) run(ctx context.Context, dir string, args ...string) (out []byte, cpu time.Duration, err error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Stderr = filepath.Join(m.dir, dir), &stderr
	cmd.Env = []string{
		systemPath, "HOME=" + m.dir, "CHECKPOINT_DISABLE=1",
		"GIT_AUTHOR_NAME=bench", "GIT_COMMITTER_NAME=bench", "EMAIL=bench@example.com",
	}
	cmd.Env = append(cmd.Env, m.env...)
	if out, err = cmd.Output(); err != nil {
		return nil, 0, fmt.Errorf("%s: %w\n%s%s", strings.Join(args, " "), err, out, &stderr)
	}
	return out, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}
