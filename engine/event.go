package engine

// Event is a decoded webhook. It only says that something may have changed, so its handler reads the forge again before
// it decides anything. Only this package implements it.
type Event interface{ event() }

// ChangeUpdated means that a pull request was opened, pushed to, reopened, retargeted or marked as ready.
type ChangeUpdated struct {
	Repo   Repo
	Number int
	// Head is the head commit, which can be fetched in advance. It is empty for a fork, or if the webhook lacks it.
	Head string
}

// ChangeClosed means that a pull request was closed or merged.
type ChangeClosed struct {
	Repo   Repo
	Number int
}

// CommentKind is the place where a comment was written.
type CommentKind string

// The places where a user can write a command.
const (
	IssueComment  CommentKind = "issue_comment"
	Review        CommentKind = "review"
	ReviewComment CommentKind = "review_comment"
	CommitComment CommentKind = "commit_comment"
)

// CommentRef identifies a comment on its forge.
type CommentRef struct {
	Kind   CommentKind
	ID     int64
	Number int    // pull request; 0 for a commit comment
	Commit string // commit of a commit comment, else ""
}

// CommandPosted means that a user wrote a comment or a review that may contain commands.
type CommandPosted struct {
	Repo    Repo
	Comment CommentRef
	Author  Actor
	// Text and Verdict come from the webhook. They are not trusted, and only tell what the forge's API should soon show.
	Text    string  `json:"-"`
	Verdict Verdict `json:"-"`
}

// Verdict is what a webhook says about a review.
type Verdict struct {
	// ID is that of the approving review, or 0 if the webhook does not name it.
	ID       int64
	Reviewer Actor
	// Approves is set for an approving review. Withdraws is set for a dismissal, a withdrawn approval and a request for
	// changes.
	Approves, Withdraws bool
	// WhileOpen reports that the pull request was open.
	WhileOpen bool
}

// ReviewChanged means that a review was dismissed, edited or submitted without text. If Unnamed is set, the review may
// have text, but the webhook does not say which review or comment has it.
type ReviewChanged struct {
	Repo    Repo
	Number  int
	Unnamed bool
	// Text and Verdict are as in CommandPosted.
	Text    string  `json:"-"`
	Verdict Verdict `json:"-"`
}

// ChecksChanged means that a check run, check suite, workflow run or commit status has changed.
type ChecksChanged struct {
	Repo   Repo
	Commit string
	// Pipeline says that a GitLab pipeline has changed. It may be a pull request's new head pipeline.
	Pipeline bool `json:",omitempty"`
	Number   int  `json:",omitempty"` // its pull request, 0 if the delivery names none
	// Rerun is set if someone asked to run a check again that may be one of chant's.
	Rerun Rerun `json:",omitzero"`
}

// DetailsCheck is the name of chant's check run, and PlanAgainAction identifies its button. No status has
// that name, so branch protection that requires a status is not blocked by a missing check run.
const (
	DetailsCheck    = "chant/details"
	PlanAgainAction = "plan"
)

// Rerun is a press of a button on a check run or check suite. Unlike other events, it cannot be read from the forge
// again.
type Rerun struct {
	App    string // slug of the app that owns the check
	By     Actor
	Number int // pull request, 0 if the webhook names none
}

// TagChanged means that a tag was pushed or deleted. Name has no refs/tags/ prefix.
type TagChanged struct {
	Repo Repo
	Name string
}

// BranchPushed means that a branch was updated, created or deleted. Branch has no refs/heads/ prefix. Before and After
// are empty if the webhook lacks them.
type BranchPushed struct {
	Repo   Repo
	Branch string
	Before string
	After  string
}

// QueueRequested means that a merge queue waits for the required statuses on Head.
type QueueRequested struct {
	Repo Repo
	Head string
}

// InstallationChanged means that repositories were added to or removed from an installation of the app.
type InstallationChanged struct {
	Instance     Instance
	Installation int64
	Action       string
}

// RepoChanged means that a repository was renamed or transferred. Its ID stays the same.
type RepoChanged struct{ Repo Repo }

// Ignored is a valid webhook that needs no action. Reason is shown on the deliveries page.
type Ignored struct{ Reason string }

func (ChangeUpdated) event()       {}
func (ChangeClosed) event()        {}
func (CommandPosted) event()       {}
func (ReviewChanged) event()       {}
func (ChecksChanged) event()       {}
func (TagChanged) event()          {}
func (BranchPushed) event()        {}
func (QueueRequested) event()      {}
func (InstallationChanged) event() {}
func (RepoChanged) event()         {}
func (Ignored) event()             {}
