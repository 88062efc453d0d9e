//go:build soak

package stages_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestFirstRecordingLosesNoMerge(t *testing.T) {
	t.Parallel()
	// The branch has the commits 0 to 4, and 4 is its tip.
	for name, tt := range map[string]struct {
		green []int
		since int // 0 for none
		want  []int
	}{
		"after the previous green commit": {green: []int{0, 1}, want: []int{2, 3, 4}},
		"the tip is green too":            {green: []int{1, 4}, want: []int{2, 3, 4}},
		"a newer base":                    {green: []int{1}, since: 3, want: []int{2, 3, 4}},
		"an older base":                   {green: []int{3}, since: 1, want: []int{2, 3, 4}},
		"no green commit":                 {want: []int{4}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t)
			e.base.Forge = nil
			line := []string{e.tip}
			for _, text := range []string{"a", "b", "c", "d"} {
				line = append(line, gittest.Write(t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"README.md": []byte(text)}}))
			}
			for _, i := range tt.green {
				e.git("update-ref", "refs/tags/ci/green/"+line[i], line[i])
			}
			in := recording.RecordInput{Client: e.client(), Branch: "main", Tip: line[4], Plans: recording.NoPlans{}}
			if tt.since > 0 {
				in.Since = line[tt.since]
			}
			records, err := recording.Record(t.Context(), e.Stage, in)
			e.check(err)
			var got []int
			for _, m := range records {
				got = append(got, slices.Index(line, m.Commit))
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("recorded %v, want %v", got, tt.want)
			}
		})
	}
}
