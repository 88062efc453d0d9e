package greentag

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
)

func TestANewTagDecidesForEarlierCommitsThatAreNotGreen(t *testing.T) {
	t.Parallel()
	tagged, passed, pending := Judged{Tag: &green.TagDue{}, passed: true}, Judged{passed: true}, Judged{}
	for name, c := range map[string]struct {
		newestFirst []Judged
		want        bool
	}{
		"parent is pending":         {[]Judged{pending, tagged, pending}, true},
		"parent's tag was rejected": {[]Judged{tagged, {passed: true, Rejected: &git.Rejected{}}}, true},
		"the new tag revokes":       {[]Judged{{Tag: &green.TagDue{}, Revoked: true}, pending}, true},
		"parent is green":           {[]Judged{tagged, passed, pending}, false},
		"only a later one waits":    {[]Judged{pending, tagged}, false},
	} {
		if got := DecidesForEarlier(c.newestFirst); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
