package gitlab

import (
	"context"
	"fmt"
	"slices"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
)

// pipeline is where a status goes. Without an id, GitLab takes the newest pipeline of
// the ref or creates one.
type pipeline struct {
	id       int64
	sha, ref string
}

func pipelineOf(s *gogitlab.CommitStatus) pipeline { return pipeline{s.PipelineID, s.SHA, s.Ref} }

func (p pipeline) holds(s *gogitlab.CommitStatus) bool {
	return s.SHA == p.sha && (p.id == 0 || s.PipelineID == p.id) && (p.ref == "" || s.Ref == p.ref)
}

// place returns the pipeline to write a commit's status to, and the statuses that chant has written. For an open merge
// request that is its head pipeline, the only one that blocks a merge, which may run on a merged results commit.
// Otherwise it is the pipeline of chant's earlier statuses, if there is one.
func (c *Conn) place(ctx context.Context, repo engine.Repo, pid int64, sha, name string) (pipeline, []*gogitlab.CommitStatus, error) {
	own, err := c.ownStatuses(ctx, repo, sha, name)
	if err != nil {
		return pipeline{}, nil, err
	}
	related, err := c.mergeRequestsOf(ctx, pid, sha)
	if err != nil {
		return pipeline{}, nil, err
	}
	at, err := c.headPipeline(ctx, repo, pid, sha, related)
	switch {
	case err != nil, at.sha == sha:
		return at, own, err
	case at.id != 0:
		merged, err := c.ownStatuses(ctx, repo, at.sha, name)
		return at, append(own, merged...), err
	}
	for _, s := range slices.Backward(own) {
		if !green.IsTag(s.Ref) {
			return pipelineOf(s), own, nil
		}
	}
	at = pipeline{sha: sha, ref: requestRef(pid, sha, related)}
	if at.ref == "" {
		at.ref, err = c.branchWith(ctx, repo, pid, sha)
	}
	return at, own, err
}

// headPipeline returns the head pipeline of the open merge request whose head is sha.
// It is zero if there is none in this project.
func (c *Conn) headPipeline(ctx context.Context, repo engine.Repo, pid int64, sha string, related []*gogitlab.BasicMergeRequest) (pipeline, error) {
	i := slices.IndexFunc(related, func(mr *gogitlab.BasicMergeRequest) bool { return mr.SHA == sha && mr.State == "opened" })
	if i < 0 {
		return pipeline{}, nil
	}
	mr, err := c.read(ctx, repo, int(related[i].IID))
	if err != nil || mr.SHA != sha || mr.HeadPipeline == nil || mr.HeadPipeline.ProjectID != pid {
		return pipeline{}, err
	}
	head := mr.HeadPipeline
	if head.SHA != sha && head.Ref != ownRef(mr.IID, "merge") && head.Ref != ownRef(mr.IID, "train") {
		return pipeline{}, nil // the pipeline is that of an earlier head
	}
	return pipeline{head.ID, head.SHA, head.Ref}, nil
}

func ownRef(iid int64, kind string) string {
	return fmt.Sprintf("refs/merge-requests/%d/%s", iid, kind)
}

// requestRef returns the ref for a merge request's head or merge, or "". A closed one's
// branch may be gone, and a fork's may have the name of a branch here.
func requestRef(pid int64, sha string, related []*gogitlab.BasicMergeRequest) string {
	ref := ""
	for _, mr := range related {
		switch {
		case mr.State == "merged" && landed(mr) == sha:
			ref = mr.TargetBranch
		case mr.SHA != sha:
		case mr.State == "opened" && mr.SourceProjectID == pid:
			return mr.SourceBranch
		case ref == "":
			ref = ownRef(mr.IID, "head")
		}
	}
	return ref
}

// branchWith returns the default branch if it contains a commit, or else another that does.
// Without a ref, GitLab would choose the newest pipeline, which is the green tag's.
func (c *Conn) branchWith(ctx context.Context, repo engine.Repo, pid int64, sha string) (string, error) {
	branches, err := list("listing the branches that contain "+sha, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.CommitRef, *gogitlab.Response, error) {
		return c.client.Commits.GetCommitRefs(pid, sha, &gogitlab.GetCommitRefsOptions{ListOptions: o, Type: new("branch")}, with(ctx))
	})
	if err != nil || len(branches) == 0 { // a merge train's commit is on none
		return "", err
	}
	_, info, err := c.Repository(ctx, repo)
	i := slices.IndexFunc(branches, func(b *gogitlab.CommitRef) bool { return b.Name == info.DefaultBranch })
	return branches[max(i, 0)].Name, err
}
