package forgetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// pushed is an entry in a repository's log of pushes.
type pushed struct {
	id     int64
	change refChange
	by     *User
	at     time.Time
}

// HidePushes leaves an account's pushes out of the forge's log, as if it kept its activity private.
func (u *User) HidePushes() {
	u.f.mu.Lock()
	defer u.f.mu.Unlock()
	u.hidesPushes = true
}

func (r *Repo) logPush(by *User, c refChange) {
	if by != nil && !by.hidesPushes && c.new.commit != "" {
		r.pushes = append(r.pushes, pushed{id: int64(len(r.pushes) + 1), change: c, by: by, at: r.f.now()})
	}
}

func (r *Repo) newestPushes() []pushed {
	log := slices.Clone(r.pushes)
	slices.Reverse(log)
	return log
}

// activity lists branches only. It takes a ref with or without refs/heads/.
func (d github) activity(c *call) (int, any, *APIError) {
	wanted := strings.TrimPrefix(c.r.URL.Query().Get("ref"), "refs/heads/")
	log := slices.DeleteFunc(c.repo.newestPushes(), func(p pushed) bool {
		return isTag(p.change.name) || wanted != "" && p.change.name != "refs/heads/"+wanted
	})
	return 200, eachOf(c, log, func(p pushed) object {
		kind := "push"
		if p.change.old.commit == "" {
			kind = "branch_creation"
		}
		return object{
			"id": p.id, "node_id": "PSH_" + p.change.new.commit, "ref": p.change.name, "timestamp": stamp(p.at), "activity_type": kind,
			"before": cmp.Or(p.change.old.commit, zeroSHA), "after": p.change.new.commit, "actor": d.renderUser(p.by),
		}
	}), nil
}

// pushEvents has tags too, and a null commit_from for a new ref.
func (d gitlab) pushEvents(c *call) (int, any, *APIError) {
	return 200, eachOf(c, c.repo.newestPushes(), func(p pushed) object {
		data := object{"commit_count": 1, "action": "created", "ref_type": "tag", "commit_from": nil, "commit_to": p.change.new.commit}
		data["ref"] = strings.TrimPrefix(p.change.name, "refs/tags/")
		if !isTag(p.change.name) {
			data["ref_type"] = "branch"
			data["ref"] = strings.TrimPrefix(p.change.name, "refs/heads/")
		}
		if p.change.old.commit != "" {
			data["action"] = "pushed"
			data["commit_from"] = p.change.old.commit
		}
		return object{
			"id": p.id, "project_id": c.repo.ID, "action_name": "pushed to", "created_at": stamp(p.at),
			"author_id": p.by.ID, "author_username": p.by.Login, "author": d.renderUser(p.by), "push_data": data,
		}
	}), nil
}

// feed has the commits as JSON inside a string. A new branch is compared with the default branch, by name.
func (d forgejo) feed(c *call) (int, any, *APIError) {
	return 200, eachOf(c, c.repo.newestPushes(), func(p pushed) object {
		entry := object{
			"id": p.id, "act_user_id": p.by.ID, "act_user": d.renderUser(p.by), "repo_id": c.repo.ID, "created": stamp(p.at),
			"op_type": "push_tag", "ref_name": p.change.name, "content": "",
		}
		if isTag(p.change.name) {
			return entry
		}
		compare := c.repo.fullName() + "/compare/" + cmp.Or(p.change.old.commit, c.repo.defaultBranch) + "..." + p.change.new.commit
		content, _ := json.Marshal(object{"HeadCommit": object{"Sha1": p.change.new.commit}, "CompareURL": compare})
		entry["op_type"] = "commit_repo"
		entry["content"] = string(content)
		return entry
	}), nil
}

// pushNotes are the notes that GitLab writes in the name of those who push to an open merge request.
func (d gitlab) pushNotes(p *Pull) (notes []object) {
	for _, push := range p.pushes {
		body := fmt.Sprintf("added 1 commit\n\n<ul><li>%.8s - Change</li></ul>\n\n[Compare with previous version](/%s/-/merge_requests/%d/diffs?diff_id=%d&start_sha=%s)",
			push.change.new.commit, p.Repo.fullName(), p.Number, push.id, push.change.old.commit)
		note := d.renderNote(&comment{id: push.id, kind: IssueComment, repo: p.Repo, pull: p, author: push.by, body: body, created: push.at, updated: push.at})
		note["system"] = true
		notes = append(notes, note)
	}
	return notes
}

// timeline has only the pushes. The first has the commits that the pull request was opened with, in the name of its author.
func (d forgejo) timeline(c *call) (int, any, *APIError) {
	p, err := c.pull()
	if err != nil {
		return 0, nil, err
	}
	opening := pushed{id: p.id, change: refChange{new: ref{commit: p.head.sha}}, by: p.author, at: p.created}
	if len(p.pushes) > 0 {
		opening.change.new = p.pushes[0].change.old
	}
	return 200, eachOf(c, append([]pushed{opening}, p.pushes...), func(push pushed) object {
		body := fmt.Sprintf(`{"is_force_push":false,"commit_ids":[%q]}`, push.change.new.commit)
		return object{"id": push.id, "type": "pull_push", "user": d.renderUser(push.by), "body": body, "created_at": stamp(push.at)}
	}), nil
}
