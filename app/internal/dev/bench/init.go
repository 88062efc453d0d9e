package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
)

const initRoot = `terraform {
  backend "s3" {
    bucket = "state"
    key    = "%[1]s/r%04[2]d"
  }
}
data "terraform_remote_state" "upstream" {
  backend = "s3"
  config  = { bucket = "state", key = "%[1]s/r%04[3]d" }
}
module "service" {
  source = "../../../modules/service"
  name   = data.terraform_remote_state.upstream.outputs.name
}
variable "size" {}
output "name" { value = module.service.name }
`

// initRoots compares the time per root of two repositories, with and without atlantis.yaml.
func initRoots(ctx context.Context, b *bench) error {
	few, many := b.of(100, 20), b.of(1000, 200)
	for _, source := range []string{"a scan", "atlantis.yaml"} {
		var samples []sample
		for _, n := range []int{many, few} {
			dir, err := b.initRepository(ctx, n, source == "atlantis.yaml")
			if err != nil {
				return err
			}
			samples = append(samples, func() (float64, error) { return b.timeInit(ctx, dir, n) })
		}
		taken, err := inTurn(b.of(7, 2), samples...)
		if err != nil {
			return err
		}
		b.note(fmt.Sprintf("from %s: time per root at %d roots", source, many), taken[0], " ms")
		b.atMost(fmt.Sprintf("from %s: time per root, %d to %d roots", source, many, few), over(taken[0], taken[1]), 1.3, ratio)
	}
	return nil
}

// initRepository has two environments. Each root calls a shared module and reads another's state.
func (b *bench) initRepository(ctx context.Context, roots int, atlantis bool) (string, error) {
	dir, err := b.tempDir("init")
	if err != nil {
		return "", err
	}
	files := map[string]string{
		"modules/service/main.tf":  "variable \"name\" {}\nresource \"aws_sqs_queue\" \"q\" { name = var.name }\noutput \"name\" { value = var.name }\n",
		".github/workflows/ci.yml": "on: {push: {branches: [main]}}\njobs: {lint: {steps: [{run: make lint}]}}\n",
	}
	var projects strings.Builder
	for i := range roots {
		env, n := []string{"dev", "prod"}[i%2], i/2
		root := fmt.Sprintf("envs/%s/r%04d", env, n)
		files[root+"/main.tf"], files[root+"/"+env+".tfvars"] = fmt.Sprintf(initRoot, env, n, n/2), "size = 1\n"
		fmt.Fprintf(&projects, "  - {dir: %s, autoplan: {when_modified: ['*.tf', '../../../modules/**/*.tf']}}\n", root)
	}
	if atlantis {
		files["atlantis.yaml"] = "version: 3\nprojects:\n" + projects.String()
	}
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	return dir, exec.CommandContext(ctx, "git", "init", "-q", "-b", "main", dir).Run()
}

// timeInit returns milliseconds per root.
func (b *bench) timeInit(ctx context.Context, dir string, roots int) (float64, error) {
	cmd := exec.CommandContext(ctx, b.chant, "init", "--force", "--json")
	cmd.Dir, cmd.Stderr = dir, b.progress
	begin := time.Now()
	out, err := cmd.Output()
	took := time.Since(begin)
	var result scaffold.Result
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	if err != nil {
		return 0, fmt.Errorf("chant init: %w", err)
	}
	if len(result.Roots) != roots || len(result.Roots[roots-1].DependsOn) != 1 {
		return 0, fmt.Errorf("chant init found %d of %d roots, or missed a dependency", len(result.Roots), roots)
	}
	return took.Seconds() * 1000 / float64(roots), nil
}
