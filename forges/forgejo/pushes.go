package forgejo

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Pushes implements forges.Pushes. The feed leaves out the accounts that hide their activity.
func (c *Conn) Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[forges.Push, error] {
	r := request{fmt.Sprintf("reading who pushed to %s of %s", branch, repo.FullName()), needsRepository}
	return people.Pushes(func(page int) ([]forges.Push, bool, error) {
		feed, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) ([]*gitea.Activity, *gitea.Response, error) {
			return client.ListRepoActivityFeeds(owner, name, gitea.ListRepoActivityFeedsOptions{ListOptions: gitea.ListOptions{Page: page, PageSize: pageSize}})
		})
		var pushes []forges.Push
		for _, a := range feed {
			if a.OpType != "commit_repo" || a.RefName != "refs/heads/"+branch {
				continue
			}
			if push, named := pushOf(a); named {
				pushes = append(pushes, push)
			}
		}
		return pushes, len(feed) > 0, err
	})
}

// pushOf reads an entry of the feed. A new branch has one more entry, which names no commit.
func pushOf(a *gitea.Activity) (push forges.Push, named bool) {
	var content struct {
		HeadCommit struct {
			SHA string `json:"Sha1"`
		} `json:"HeadCommit"`
		CompareURL string `json:"CompareURL"`
	}
	if json.Unmarshal([]byte(a.Content), &content) != nil || content.HeadCommit.SHA == "" {
		return push, false
	}
	push = forges.Push{After: content.HeadCommit.SHA, By: actor(a.ActUser)}
	compared := content.CompareURL[strings.LastIndexByte(content.CompareURL, '/')+1:]
	before, _, _ := strings.Cut(compared, "...")
	if checkSHA(before) == nil && strings.Trim(before, "0") != "" { // for a new branch, this is the default branch's name
		push.Before = before
	}
	return push, true
}
