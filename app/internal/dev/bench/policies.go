package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const benchPolicy = `package main

warn contains msg if {
	some r in input.resource_changes
	not r.change.after.tags.owner
	msg := sprintf("%s has no owner", [r.address])
}
`

// policies compares what a policy adds to a note with conftest by hand on plans of the same roots.
func policies(ctx context.Context, b *bench) error {
	const roots = 20
	program, err := testenv.Find("conftest")
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return err
	}
	var samples []sample
	for _, rules := range []string{`"policies": [{"name": "tags", "policy": ["policy"]}], `, ""} {
		w, err := newWorld(ctx, b, settings{roots: roots, terraform: b.terraform, path: []string{filepath.Dir(program)}, files: map[string]string{
			"policy/tags.rego": benchPolicy, "chant.workspace.json": strings.Replace(declaration, `"envs"`, rules+`"envs"`, 1),
		}})
		if err != nil {
			return err
		}
		defer w.close()
		round := 0
		samples = append(samples, func() (float64, error) {
			round++
			took, _, err := w.timeNote(ctx, fmt.Sprint("note-", round), roots)
			if err == nil && strings.Contains(w.repo.Comments(round)[0].Body, "has no owner") != (rules != "") {
				err = fmt.Errorf("the findings are wrong: %s", w.repo.Comments(round)[0].Body)
			}
			return took.Seconds(), err
		})
	}
	byHand, err := conftestByHand(ctx, b, program, roots)
	if err != nil {
		return err
	}
	// The figure is a small difference between two times, so it needs many rounds.
	taken, err := inTurn(b.of(25, 2), append(samples, byHand)...)
	if err != nil {
		return err
	}
	added := taken[0]
	for i := range added {
		added[i] -= taken[1][i]
	}
	b.atMost("20 roots: time added to the note, of conftest by hand", over(added, taken[2]), 1.3, ratio)
	b.note("20 roots: conftest by hand", taken[2], " s")
	return nil
}

func conftestByHand(ctx context.Context, b *bench, program string, roots int) (sample, error) {
	dir, err := b.tempDir("raw")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "tags.rego"), []byte(benchPolicy), 0o600)
	}
	if err != nil {
		return nil, err
	}
	r := &raw{terraform: "/bin/sh", dir: dir, roots: roots, code: dataRoot}
	plan := func(i int) string { return filepath.Join(dir, rootName(i)+".json") }
	_, err = r.each(ctx, "note", func(i int) [][]string {
		return [][]string{{"-c", `"$0" init && "$0" plan -out=saved && "$0" show -json saved >"$1"`, b.terraform, plan(i)}}
	})
	r.terraform = program
	return func() (float64, error) {
		took, err := r.each(ctx, "note", func(i int) [][]string { return [][]string{{"test", "-p", filepath.Join(dir, "tags.rego"), plan(i)}} })
		return took.Seconds(), err
	}, err
}
