package main

import (
	"context"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"sync"
	"time"
)

// raw is the baseline: Terraform run directly on the same roots, with the same parallelism as the server.
type raw struct {
	terraform, dir string
	roots          int
	code           rootCode
	env            []string
}

// newRaw lays out checkouts of all roots, each with a state of its own.
func (w *world) newRaw(b *bench, roots int) (*raw, error) {
	dir, err := b.tempDir("raw")
	return &raw{terraform: b.terraform, dir: dir, roots: roots, code: w.code}, err
}

// checkout writes the roots fresh, as a job finds them.
func (r *raw) checkout(value string) error {
	for i := range r.roots {
		dir := r.root(i)
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		for name, text := range r.code(rootName(i), value) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *raw) root(i int) string { return filepath.Join(r.dir, "roots", rootName(i)) }

// planning is the commands that leave a root with a saved plan.
func (r *raw) planning(i int) [][]string {
	return [][]string{
		{"init", "-input=false", "-no-color", "-backend-config=path=" + filepath.Join(r.dir, rootName(i)+".tfstate")},
		{"plan", "-input=false", "-no-color", "-out=" + savedPlan},
	}
}

const savedPlan = "saved.tfplan"

func showCommand() []string  { return []string{"show", "-json", savedPlan} }
func applyCommand() []string { return []string{"apply", "-input=false", "-no-color", savedPlan} }

// savePlan times init and plan of every root.
func (r *raw) savePlan(ctx context.Context, value string) (time.Duration, error) {
	return r.each(ctx, value, r.planning)
}

// applySaved applies what savePlan left.
func (r *raw) applySaved(ctx context.Context) error {
	for i := range r.roots {
		if err := r.terraformIn(ctx, r.root(i), applyCommand()); err != nil {
			return err
		}
	}
	return nil
}

// plan times init, plan and show of every root.
func (r *raw) plan(ctx context.Context, value string) (time.Duration, error) {
	return r.each(ctx, value, func(i int) [][]string { return append(r.planning(i), showCommand()) })
}

// apply times the same and the apply of what was planned.
func (r *raw) apply(ctx context.Context, value string) (time.Duration, error) {
	return r.each(ctx, value, func(i int) [][]string { return append(r.planning(i), showCommand(), applyCommand()) })
}

func (r *raw) each(ctx context.Context, value string, commands func(int) [][]string) (time.Duration, error) {
	if err := r.checkout(value); err != nil {
		return 0, err
	}
	slots, errs := make(chan struct{}, pool), make([]error, r.roots)
	begin := time.Now()
	var all sync.WaitGroup
	for i := range r.roots {
		all.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			for _, args := range commands(i) {
				if errs[i] == nil {
					errs[i] = r.terraformIn(ctx, r.root(i), args)
				}
			}
		})
	}
	all.Wait()
	took := time.Since(begin)
	for _, err := range errs {
		if err != nil {
			return 0, err
		}
	}
	return took, nil
}

func (r *raw) terraformIn(ctx context.Context, dir string, args []string) error {
	cmd := osexec.CommandContext(ctx, r.terraform, args...)
	cmd.Dir = dir
	cmd.Env = append([]string{systemPath, "HOME=" + r.dir, "TF_IN_AUTOMATION=1", "CHECKPOINT_DISABLE=1"}, r.env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("terraform %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// systemPath is the same for chant and its baseline, so that no figure depends on the caller's PATH.
const systemPath = "PATH=/usr/local/bin:/usr/bin:/bin"
