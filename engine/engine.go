// Package engine has the types that all other packages share: repositories, pull requests, events, and the interfaces
// of drivers. Its subpackages make decisions. Except for the drivers, none of them does I/O, reads a clock or draws a
// random number.
package engine

import (
	"fmt"
	"strings"
	"time"
)

// ForgeKind names a family of forges that share one API.
type ForgeKind string

// The forge families. Forgejo covers Gitea too.
const (
	GitHub  ForgeKind = "github"
	GitLab  ForgeKind = "gitlab"
	Forgejo ForgeKind = "forgejo"
)

// Instance is one forge server.
type Instance struct {
	Kind ForgeKind
	Host string // lower-case host as people write it, "github.com"
}

func (i Instance) String() string { return string(i.Kind) + ":" + i.Host }

// HeadRef returns the git ref of a pull request's head. It exists even after the branch or the fork is deleted.
func (i Instance) HeadRef(number int) string {
	if i.Kind == GitLab {
		return fmt.Sprintf("refs/merge-requests/%d/head", number)
	}
	return fmt.Sprintf("refs/pull/%d/head", number)
}

// PullPath returns the URL path of a pull request, relative to its repository's page.
func (i Instance) PullPath(number int) string {
	switch i.Kind {
	case GitLab:
		return fmt.Sprintf("/-/merge_requests/%d", number)
	case Forgejo:
		return fmt.Sprintf("/pulls/%d", number)
	}
	return fmt.Sprintf("/pull/%d", number)
}

// QueueRefs returns the git refs of the commits that the merge queue is testing. GitLab has one for each of the open
// pull requests, and Forgejo has no queue. A ref may end in the wildcard *.
func (i Instance) QueueRefs(open []int) []string {
	switch i.Kind {
	case GitHub:
		return []string{"refs/heads/gh-readonly-queue/*"}
	case GitLab:
		refs := make([]string, len(open))
		for n, number := range open {
			refs[n] = fmt.Sprintf("refs/merge-requests/%d/train", number)
		}
		return refs
	case Forgejo:
	}
	return nil
}

// Principal returns a user's name as the ledger and lists of approvers spell it, such as "github:alice". It includes
// the host, except on github.com and gitlab.com.
func (i Instance) Principal(login string) string {
	if i.Host == "github.com" && i.Kind == GitHub || i.Host == "gitlab.com" && i.Kind == GitLab {
		return strings.ToLower(string(i.Kind) + ":" + login)
	}
	return strings.ToLower(fmt.Sprintf("%s@%s:%s", i.Kind, i.Host, login))
}

// Repo is a repository. Its identity is Instance and ID; owner and name may
// change under a rename or transfer.
type Repo struct {
	Instance    Instance
	ID          int64
	Owner, Name string
}

// Key identifies the repository in stores and paths, stable under renames:
// "github:github.com/42".
func (r Repo) Key() string { return fmt.Sprintf("%s/%d", r.Instance, r.ID) }

// FullName returns "owner/name".
func (r Repo) FullName() string { return r.Owner + "/" + r.Name }

// Actor is an account of a forge. The ID is the identity; a login may be
// renamed.
type Actor struct {
	ID    int64
	Login string
	Bot   bool
}

// ChangeState says whether a pull request is open, closed or merged.
type ChangeState string

// The states of a pull request.
const (
	Open   ChangeState = "open"
	Closed ChangeState = "closed"
	Merged ChangeState = "merged"
)

// Change is a pull request as the forge shows it now.
type Change struct {
	Repo        Repo
	Number      int
	Head        string // sha of the head commit
	BaseBranch  string
	Author      Actor
	FirstTimer  bool // the author has no merged pull request here; false if the forge does not report that
	Fork        bool
	Draft       bool
	State       ChangeState
	MergeCommit string // the merge, squash or last rebased commit; empty unless merged
	MergedBy    Actor
	Pipeline    int64     // the ID of GitLab's head pipeline, or 0 if it was not read
	Updated     time.Time // last activity, by the forge's clock; set only in lists
	MergedAt    time.Time
	// ForkPoint is a commit of the base branch that has none of a merged pull request's commits. It may be empty if the
	// Change comes from a listing.
	ForkPoint string
	Title     string
	// Layer is the position in a stack of pull requests, from 1 at the bottom, or 0. BaseBranch is then that of the whole
	// stack.
	Layer int
}
