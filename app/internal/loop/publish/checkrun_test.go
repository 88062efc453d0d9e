package publish

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyFilesThatWerePlannedAsInTheHeadAreAnnotated(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	write := func(branch, from, file, text string) string {
		return gittest.Write(t, remote, gittest.Commit{Branch: branch, From: from, Files: map[string][]byte{file: []byte(text)}})
	}
	start := write("main", "", "shifted.tf", "a\n")
	head := write("topic", start, "own.tf", "b\n")
	tip := write("main", "", "shifted.tf", "new\na\n")
	client := looptest.Cloned(t, remote)
	for _, branch := range []string{"main", "topic"} {
		if err := client.FetchBranch(t.Context(), branch); err != nil {
			t.Fatal(err)
		}
	}
	text := "terraform plan exited with 1: "
	for line := range 60 {
		for _, file := range []string{"shifted.tf", "generated.tf", "own.tf"} {
			text += fmt.Sprintf("Error: Bad\n  on %s line %d\n\n", file, line+1)
		}
	}
	plan := hosting.Plan{BaseTip: tip, Report: report.Report{Members: []report.Member{{Error: text}}}}
	got, err := annotationsOf(t.Context(), client, engine.Change{Number: 1, Head: head}, []pullview.View{{Plan: plan}})
	if err != nil || len(got) != 50 || slices.ContainsFunc(got, func(a forges.Annotation) bool { return a.Path != "own.tf" }) {
		t.Errorf("got %v, %v", got, err)
	}
}
