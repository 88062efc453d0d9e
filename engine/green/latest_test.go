package green

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestARunWithoutAVerdictOnAnotherRefReplacesNothing(t *testing.T) {
	t.Parallel()
	// Each run is REF=RESULT, oldest first. A number is a push of an unknown ref.
	for history, want := range map[string][2]State{ // without and with "skipped": "pass"
		"main=success new=skipped":                        {Pass, Pass},
		"main=success new=cancelled":                      {Pass, Pass},
		"main=success new=neutral":                        {Pass, Pass},
		"main=success new=failure":                        {Fail, Fail},
		"main=success new=failure new=cancelled":          {Fail, Fail},
		"main=success new=skipped main=cancelled":         {Fail, Fail},
		"main=success =skipped":                           {Fail, Pass},
		"main=failure new=skipped":                        {Fail, Fail},
		"main=skipped new=cancelled":                      {Fail, Pass},
		"main=in_progress new=skipped":                    {Pending, Pending},
		"main=success new=in_progress":                    {Pending, Pending},
		"new=manual main=skipped":                         {Fail, Pass},
		"queue=cancelled main=skipped":                    {Fail, Pass},
		"main=neutral":                                    {Fail, Pass},
		"1=in_progress 1=success 2=queued 2=cancelled":    {Pass, Pass},
		"1=in_progress 1=success 2=queued 2=failure":      {Fail, Fail},
		"1=in_progress 1=success 1=in_progress 2=skipped": {Pending, Pending},
	} {
		var runs []CheckRun
		for i, text := range strings.Fields(history) {
			ref, result, _ := strings.Cut(text, "=")
			r := CheckRun{ID: int64(i + 1), Name: "test", Ref: ref, Status: "completed", Conclusion: result}
			if push, err := strconv.ParseInt(ref, 10, 64); err == nil {
				r.Ref = ""
				r.PushID = push
			}
			if result == "in_progress" || result == "queued" || result == "manual" {
				r.Status = result
				r.Conclusion = ""
			}
			runs = append(runs, r)
		}
		for i, skippedPass := range []bool{false, true} {
			g := project.Green{Phases: map[string]project.Phase{"check": {Runs: []string{"test"}, SkippedPass: skippedPass}}, Require: []string{"check"}}
			if got := Judge(g, runs).State; got != want[i] {
				t.Errorf("%s, skipped passes %v: %s, want %s", history, skippedPass, got, want[i])
			}
		}
	}
}
