package applygates

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestAMergeIsUnapprovedForTheRootsThatItFeeds(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		merge record.Merge
		valid bool
		want  string
	}{
		"without an approval":     {want: "net app"},
		"approved for both":       {merge: record.Merge{ApprovedSources: map[string]string{"net": "1", "app": "2"}}, valid: true},
		"approved for its own":    {merge: record.Merge{ApprovedSources: map[string]string{"net": "1"}}, valid: true, want: "app"},
		"revoked":                 {merge: record.Merge{ApprovedSources: map[string]string{"net": "1", "app": "2"}}, want: "net app"},
		"it edits only a comment": {merge: record.Merge{SameCode: map[string]record.SameCode{"net": {After: "1"}}}},
	} {
		m := tt.merge
		m.Changed = []string{"net"}
		m.Feeds = []string{"app"}
		var got []string
		for _, in := range Unapproved(m, tt.valid) {
			got = append(got, in.Members...)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
