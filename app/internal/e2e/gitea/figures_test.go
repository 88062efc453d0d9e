//go:build e2e || soak

package gitea_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

var manyRootCount = flag.Int("roots", 10, "roots in the larger repository of the benchmark")

// BenchmarkNoteAfterDelivery times a pull request from its webhook until its note is written. The baseline is
// Terraform's init, plan and show, run directly.
func BenchmarkNoteAfterDelivery(b *testing.B) {
	for _, roots := range []int{1, *manyRootCount} {
		b.Run(fmt.Sprintf("roots=%d", roots), func(b *testing.B) {
			dir := b.TempDir()
			w := newWorld(b, dir, manyRoots(b, dir, roots))
			w.serve()
			var note, raw time.Duration
			for i := 0; b.Loop(); i++ {
				value := fmt.Sprintf("value-%d", i)
				files := map[string]string{}
				for n := range roots {
					files[rootFile(n)] = rootText(value)
				}
				w.commit("bob", value, files)
				var made struct{ Head struct{ SHA string } }
				w.as("bob", "POST", "pulls", object{"head": value, "base": "main", "title": "To " + value}, &made)
				delivered := time.Now()
				w.idle()
				w.status(made.Head.SHA, "chant/plan", "success", fmt.Sprintf(", %d resource", roots))
				w.mu.Lock()
				note += w.noteTime.Sub(delivered)
				w.mu.Unlock()
				raw += rawPlan(b, roots, value)
			}
			b.ReportMetric(float64(note)/float64(b.N), "ns/op")
			b.ReportMetric(float64(raw)/float64(b.N), "raw-ns/op")
		})
	}
}

func rootFile(i int) string { return fmt.Sprintf("roots/r%02d/main.tf", i) }

func rootText(value string) string {
	return fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\n\nresource \"terraform_data\" \"this\" {\n  input = %q\n}\n", value)
}

// manyRoots is a repository of roots that do not depend on each other.
func manyRoots(t testing.TB, dir string, n int) map[string]string {
	t.Helper()
	state := filepath.Join(dir, "state")
	if err := os.Mkdir(state, 0o700); err != nil {
		t.Fatal(err)
	}
	roots := object{}
	files := map[string]string{
		"chant.workspace.json": `{"name": "roots", "schema": 1, "minReader": "0.108.0", "x-bot": {"envs": [{"name": "prod", "branch": "main"}]}}`,
	}
	for i := range n {
		name := fmt.Sprintf("r%02d", i)
		roots[name] = object{"dir": "roots/" + name, "backendConfig": object{"path": filepath.Join(state, name+".tfstate")}}
		files[name+".component.json"] = fmt.Sprintf(`{"name": %q, "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": %q}]}]}`, name, name)
		files[rootFile(i)] = rootText("first")
	}
	files["chant.config.json"] = string(must(json.Marshal(object{
		"lexicons": []string{"terraform"}, "terraform": object{"binary": "terraform", "roots": roots},
	}))(t))
	return files
}

// rawPlan times init, plan and show of fresh roots, as many at a time as the
// server plans.
func rawPlan(t testing.TB, roots int, value string) time.Duration {
	t.Helper()
	home, binary := t.TempDir(), testenv.Planner(t)
	dirs := make([]string, roots)
	for i := range dirs {
		file := filepath.Join(home, rootFile(i))
		dirs[i] = filepath.Dir(file)
		if err := os.MkdirAll(dirs[i], 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(rootText(value)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	plan := func(dir string) error {
		for _, args := range [][]string{
			{"init", "-input=false", "-no-color", "-backend-config=path=" + filepath.Join(dir, "raw.tfstate")},
			{"plan", "-input=false", "-no-color", "-out=saved.tfplan"},
			{"show", "-json", "saved.tfplan"},
		} {
			cmd := osexec.CommandContext(t.Context(), binary, args...)
			cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TF_IN_AUTOMATION=1", "CHECKPOINT_DISABLE=1"}
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("terraform %s: %w\n%s", args[0], err, out)
			}
		}
		return nil
	}
	var all sync.WaitGroup
	next, errs := make(chan int), make([]error, roots)
	begin := time.Now()
	for range pool {
		all.Go(func() {
			for i := range next {
				errs[i] = plan(dirs[i])
			}
		})
	}
	for i := range roots {
		next <- i
	}
	close(next)
	all.Wait()
	took := time.Since(begin)
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
	return took
}
