package recording

import (
	"fmt"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

func TestAnOldCommitWithARecentDateMakesNoOtherTagsRead(t *testing.T) {
	t.Parallel()
	since := time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)
	longAgo := since.AddDate(-1, 0, 0)
	line := make([]git.Commit, 100)
	for i := range line {
		line[i] = git.Commit{SHA: fmt.Sprintf("%040d", i), CommitterTime: longAgo}
	}
	line[99].CommitterTime = since
	remote := gittest.Bare(t)
	for _, i := range []int{99, 50, 0} {
		line[i].SHA = gittest.Write(t, remote, gittest.Commit{Branch: "main"})
		tag := green.Due(project.Green{OnMerge: true}, line[i].SHA, "main", nil, green.Verdict{State: green.Pass}, longAgo)
		gittest.Run(t, remote, "tag", "-m", tag.Message, tag.Name, tag.Commit)
	}
	in := TagInput{Client: stagetest.NewClient(t, remote), Green: project.Green{Window: time.Hour}}
	stagetest.Must(t, in.Client.FetchBranch(t.Context(), "main"))
	tags, err := in.recentTags(t.Context(), line, since)
	if err != nil || len(tags) != 2 || tags[0].Commit != line[0].SHA || tags[1].Commit != line[99].SHA {
		t.Errorf("got %v, %v; want the tags of the newest and the oldest commit", tags, err)
	}
}
