package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const units = 10

const sharedUnitConfig = `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_env("BENCH_STATE", "")}/${basename(get_terragrunt_dir())}.tfstate" }
}
`

const unitModule = `variable "value" {}
variable "parent" { default = "none" }
resource "terraform_data" "this" { input = "${var.parent} ${var.value}" }
output "name" { value = "below ${var.parent}" }
`

// unitCode makes every unit read an output of the first, which a new value does not change.
func unitCode(root, value string) map[string]string {
	text := "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"../../module\" }\n"
	if root == rootName(0) {
		text += fmt.Sprintf("inputs = { value = %q }\n", value)
	} else {
		text += fmt.Sprintf("dependency \"base\" { config_path = \"../%s\" }\ninputs = { value = %q, parent = dependency.base.outputs.name }\n", rootName(0), value)
	}
	return map[string]string{"terragrunt.hcl": text, "../root.hcl": sharedUnitConfig, "../../module/main.tf": unitModule}
}

// terragruntUnits compares the time from a delivery to its note with terragrunt run --all,
// which writes the same JSON plans from the same states.
func terragruntUnits(ctx context.Context, b *bench) error {
	program, err := testenv.Find("terragrunt")
	if err != nil {
		return err
	}
	if program, err = filepath.EvalSymlinks(program); err != nil {
		return err
	}
	w, err := newWorld(ctx, b, settings{roots: units, terraform: b.terraform, code: unitCode, path: []string{filepath.Dir(program)}})
	if err != nil {
		return err
	}
	defer w.close()
	byHand, err := w.newRaw(b, units)
	if err != nil {
		return err
	}
	byHand.env = []string{"BENCH_STATE=" + w.state}
	if _, err := byHand.runAll(ctx, program, "first", "--", "apply"); err != nil {
		return err
	}
	round, used := 0, 0.0
	var cpu []float64
	taken, err := inTurn(b.of(7, 2), func() (float64, error) {
		round++
		took, processor, err := w.timeNote(ctx, fmt.Sprintf("note-%d", round), units)
		if used = processor; err != nil {
			return 0, err
		}
		if notes := w.repo.Comments(round); len(notes) == 0 || strings.Count(notes[0].Body, "| 0 | 1 | 0 | 0 |") < units {
			return 0, fmt.Errorf("the note does not have %d plans with one update: %+v", units, notes)
		}
		return took.Seconds(), nil
	}, func() (float64, error) {
		out := filepath.Join(byHand.dir, "plans-"+strconv.Itoa(round))
		_, before, err1 := processorTime("self")
		took, err := byHand.runAll(ctx, program, fmt.Sprintf("note-%d", round), "--out-dir", out, "--json-out-dir", out, "--", "plan")
		_, after, err2 := processorTime("self")
		cpu, err = append(cpu, used/(after-before)), errors.Join(err, err1, err2)
		if plans, _ := filepath.Glob(filepath.Join(out, "*", "tfplan.json")); len(plans) != units {
			err = errors.Join(err, fmt.Errorf("terragrunt wrote %d JSON plans, want %d", len(plans), units))
		}
		return took.Seconds(), err
	})
	if err != nil {
		return err
	}
	b.atMost("10 units: delivery to note, of terragrunt run --all", over(taken[0], taken[1]), 1.55, ratio)
	b.note("10 units: delivery to note", taken[0], " s")
	b.note("10 units: processor time with text plans, of terragrunt run --all", cpu, ratio)
	return nil
}

// runAll times terragrunt run --all in a fresh checkout.
func (r *raw) runAll(ctx context.Context, program, value string, args ...string) (time.Duration, error) {
	for i := range r.roots {
		if err := os.RemoveAll(r.root(i)); err != nil {
			return 0, err
		}
		for name, text := range r.code(rootName(i), value) {
			file := filepath.Join(r.root(i), name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
				return 0, err
			}
		}
	}
	cmd := osexec.CommandContext(ctx, program, append([]string{"run", "--all", "--non-interactive", "--tf-path", r.terraform, "--parallelism", strconv.Itoa(pool)}, args...)...)
	cmd.Dir = filepath.Join(r.dir, "roots")
	cmd.Env = append([]string{systemPath, "HOME=" + r.dir, "TF_IN_AUTOMATION=1", "CHECKPOINT_DISABLE=1"}, r.env...)
	begin := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("terragrunt run --all: %w\n%s", err, out)
	}
	return time.Since(begin), nil
}
