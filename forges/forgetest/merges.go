package forgetest

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Merge merges the pull request for an account as the button would: method is
// "merge", "squash", "rebase" or GitLab's fast-forward "train". It returns the commit that landed.
func (p *Pull) Merge(method string, by *User) (string, error) { return p.mergeAt(method, by, "") }

// mergeAt merges when the head is still at sha (empty: whatever it is).
func (p *Pull) mergeAt(method string, by *User, sha string) (string, error) {
	err := p.Repo.changing(by, func(ctx context.Context) error {
		if sha != "" && sha != p.head.sha {
			return conflict("Head branch was modified. Review and try the merge again.")
		}
		if p.state != "open" || p.draft || p.head.repo == nil {
			return notMergeable()
		}
		landed, commits, err := p.land(ctx, method, by, p.baseTip())
		if err != nil {
			return err
		}
		base := "refs/heads/" + p.base.branch
		if err := p.Repo.updateRef(ctx, base, landed); err != nil {
			return err
		}
		p.method = method
		return p.merged(ctx, by, landed, commits)
	})
	if err != nil {
		return "", err
	}
	return p.MergeCommit(), nil
}

// BeginSquash moves the base branch and leaves the pull request open until finish is called.
// Real forges take these two steps a moment apart.
func (p *Pull) BeginSquash(by *User) (sha string, finish func() error, err error) {
	err = p.Repo.changing(by, func(ctx context.Context) (err error) {
		if sha, _, err = p.land(ctx, "squash", by, p.baseTip()); err != nil {
			return err
		}
		return p.Repo.updateRef(ctx, "refs/heads/"+p.base.branch, sha)
	})
	return sha, func() error {
		return p.Repo.changing(by, func(ctx context.Context) error {
			p.method = "squash"
			return p.merged(ctx, by, sha, []string{sha})
		})
	}, err
}

// UpdateBranch merges the base branch into the head, as the button does. On GitHub, the approvals of the old head
// then name the new one.
func (p *Pull) UpdateBranch(by *User) (sha string, err error) {
	r := p.Repo
	err = r.changing(by, func(ctx context.Context) error {
		tree, clean, err := r.mergeTree(ctx, p.head.sha, p.baseTip())
		if err != nil {
			return err
		}
		if !clean {
			return notMergeable()
		}
		message := fmt.Sprintf("Merge branch '%s' into %s\n", p.base.branch, p.head.branch)
		sha, err = r.commitTree(ctx, tree, []string{p.head.sha, p.baseTip()}, by.Person(), p.f.presser(by), p.f.now(), message)
		if err != nil {
			return err
		}
		_, onGitHub := p.f.dialect.(github)
		for _, v := range p.approvers() {
			if onGitHub && v.sha == p.head.sha {
				v.sha = sha
			}
		}
		return r.updateRef(ctx, "refs/heads/"+p.head.branch, sha)
	})
	return sha, err
}

// linked is false for the first seconds after a merge, when GitHub does not yet list the
// pull request for its commits.
func (p *Pull) linked() bool { return p.f.now().Sub(p.mergedAt) >= 10*time.Second }

func notMergeable() *APIError {
	return &APIError{Status: http.StatusMethodNotAllowed, Message: "Pull Request is not mergeable"}
}

func (p *Pull) baseTip() string { return p.Repo.refs["refs/heads/"+p.base.branch].commit }

// land makes the commits of a merge. It returns the new tip of the base, and all commits that the base gains.
func (p *Pull) land(ctx context.Context, method string, by *User, base string) (string, []string, error) {
	r := p.Repo
	presser := p.f.presser(by)
	if method == "rebase" || method == "train" {
		return p.rebase(ctx, base, presser)
	}
	ours := base
	if p.stack != nil && method == "squash" && p.base.branch != p.stack.trunk { // only the layer's own change
		var err error
		if ours, err = r.commitTree(ctx, base+"^{tree}", []string{p.base.sha}, presser, presser, p.f.now(), "pick"); err != nil {
			return "", nil, err
		}
	}
	tree, ok, err := r.mergeTree(ctx, ours, p.head.sha)
	if err != nil {
		return "", nil, err
	}
	if !ok {
		return "", nil, notMergeable()
	}
	switch method {
	case "squash":
		message := fmt.Sprintf("%s (#%d)\n", p.title, p.Number)
		sha, err := r.commitTree(ctx, tree, []string{base}, p.author.Person(), presser, p.f.now(), message)
		return sha, []string{sha}, err
	case "merge":
		message := fmt.Sprintf("Merge pull request #%d from %s/%s\n\n%s\n", p.Number, p.head.repo.owner.Login, p.head.branch, p.title)
		sha, err := r.commitTree(ctx, tree, []string{base, p.head.sha}, by.Person(), presser, p.f.now(), message)
		if err != nil {
			return "", nil, err
		}
		commits, err := r.revList(ctx, base+".."+sha)
		return sha, commits, err
	}
	return "", nil, invalid(FieldError{Resource: "PullRequest", Code: "invalid", Field: "merge_method"})
}

// rebase replays each commit on the base. The merge base of a replayed commit
// and the new line is made to be its parent, so that merge-tree picks exactly
// its change.
func (p *Pull) rebase(ctx context.Context, base string, committer Person) (string, []string, error) {
	r := p.Repo
	from := base
	if p.stack != nil { // base may have rewritten copies of the lower layers
		from = p.base.sha
	}
	shas, err := r.revList(ctx, "--no-merges", from+".."+p.head.sha)
	if err != nil {
		return "", nil, err
	}
	infos, err := r.readCommits(ctx, shas)
	if err != nil {
		return "", nil, err
	}
	tip, commits := base, []string{}
	for _, c := range infos {
		if len(c.parents) == 0 {
			return "", nil, notMergeable()
		}
		ours, err := r.commitTree(ctx, tip+"^{tree}", c.parents[:1], committer, committer, p.f.now(), "pick")
		if err != nil {
			return "", nil, err
		}
		tree, ok, err := r.mergeTree(ctx, ours, c.sha)
		if err != nil {
			return "", nil, err
		}
		if !ok {
			return "", nil, notMergeable()
		}
		env := []string{
			"GIT_AUTHOR_NAME=" + c.author.Name, "GIT_AUTHOR_EMAIL=" + c.author.Email, "GIT_AUTHOR_DATE=" + c.authored,
			"GIT_COMMITTER_NAME=" + committer.Name, "GIT_COMMITTER_EMAIL=" + committer.Email, fmt.Sprintf("GIT_COMMITTER_DATE=%d +0000", p.f.now().Unix()),
		}
		out, err := p.f.gitEnv(ctx, r.dir, strings.NewReader(c.message+"\n"), env, "commit-tree", tree, "-p", tip)
		if err != nil {
			return "", nil, err
		}
		tip = strings.TrimSpace(out)
		commits = append(commits, tip)
	}
	return tip, commits, nil
}

// merged records that the pull request reached its base as sha.
func (p *Pull) merged(ctx context.Context, by *User, sha string, commits []string) error {
	if commits == nil {
		var err error
		if commits, err = p.Repo.revList(ctx, p.base.sha+".."+sha); err != nil {
			return err
		}
	}
	now := p.f.now()
	p.landed, p.commits, p.mergedBy = sha, commits, by
	p.mergedAt, p.closedAt, p.updated, p.state = now, now, now, "closed"
	p.f.tellPull("closed", p, by, nil)
	return nil
}

// checkMergeable makes the test merge, as GitHub's background job does after
// somebody asked.
func (p *Pull) checkMergeable(ctx context.Context) error {
	base := p.Repo.refs["refs/heads/"+p.base.branch].commit
	tree, ok, err := p.Repo.mergeTree(ctx, base, p.head.sha)
	if err != nil {
		return err
	}
	p.mergeable, p.checked = &ok, true
	if !ok {
		return nil
	}
	presser := p.f.presser(p.author)
	message := fmt.Sprintf("Merge %s into %s\n", p.head.sha, base)
	p.testMerge, err = p.Repo.commitTree(ctx, tree, []string{base, p.head.sha}, presser, presser, p.f.now(), message)
	if err != nil {
		return err
	}
	return p.Repo.updateRef(ctx, fmt.Sprintf("refs/pull/%d/merge", p.Number), p.testMerge)
}

// commitsOf lists the commits of the pull request, oldest first.
func (p *Pull) commitsOf(ctx context.Context) ([]string, error) {
	return p.Repo.revList(ctx, p.base.sha+".."+p.head.sha)
}

// carries says whether the forge associates a commit with the pull request.
func (p *Pull) carries(ctx context.Context, sha string) bool {
	own, err := p.commitsOf(ctx)
	if err != nil {
		return false
	}
	for _, list := range [][]string{own, p.commits, {p.landed}} {
		if slices.Contains(list, sha) {
			return true
		}
	}
	return false
}
