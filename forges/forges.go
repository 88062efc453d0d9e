// Package forges says what chant asks of a forge and tells it, as small
// capability interfaces. Adapters below it wrap one SDK each; nothing else
// imports an SDK. Adapters never retry a write and never decide anything.
//
// Every method is safe for concurrent use. Errors: ErrNotFound when the object
// does not exist or is hidden from us; *RateLimited when the forge asks us to
// wait (the job snoozes until then); *Forbidden when a permission is missing;
// *Rejected when the forge refuses the content; anything else is a fault worth
// a retry. Lists are complete or an error: a partial list is never returned.
package forges

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
)

// ErrNotFound says that the object does not exist or that the token cannot see
// it; a forge answers 404 for both.
var ErrNotFound = errors.New("not found on the forge")

// ErrNotSupported means that this forge lacks a feature.
var ErrNotSupported = errors.New("not supported by this forge")

// RateLimited asks for no call before Until.
type RateLimited struct{ Until time.Time } //nolint:errname // reads as what the forge says

func (e *RateLimited) Error() string {
	return fmt.Sprintf("rate limited until %s", e.Until.UTC().Format(time.RFC3339))
}

// Forbidden says that the token may not; Permission names what is needed when
// known. Reason is the forge's message, and Advice the fix if the cause is not a permission.
type Forbidden struct{ Call, Permission, Reason, Advice string } //nolint:errname // reads as what the forge says

func (e *Forbidden) Error() string {
	text := e.Call + ": forbidden"
	if e.Permission != "" {
		text += ", needs permission " + e.Permission
	}
	if e.Reason != "" {
		text += " (" + e.Reason + ")"
	}
	if e.Advice != "" {
		text += "; " + e.Advice
	}
	return text
}

// Rejected says that the forge refused what we sent (HTTP 422 or the like).
type Rejected struct{ Call, Message string } //nolint:errname // reads as what the forge says

func (e *Rejected) Error() string { return e.Call + ": " + e.Message }

// Changes reads pull requests.
type Changes interface {
	Change(ctx context.Context, repo engine.Repo, number int) (engine.Change, error)
	OpenChanges(ctx context.Context, repo engine.Repo) ([]engine.Change, error)
	// ChangesOfCommit lists the pull requests the forge associates with a
	// commit, of any state and base; the caller matches repository, base
	// branch and merge commit.
	ChangesOfCommit(ctx context.Context, repo engine.Repo, sha string) ([]engine.Change, error)
	// FirstTimer says whether the author of a pull request that Change read is new
	// here: may not write, and nothing of theirs was merged. It costs no request
	// where the pull request shows that the author is known.
	FirstTimer(ctx context.Context, change engine.Change) (bool, error)
}

// Repos resolves repositories.
type Repos interface {
	// Repository reads a repository by ID when set, else by owner and name;
	// the answer carries the current names.
	Repository(ctx context.Context, repo engine.Repo) (engine.Repo, RepoInfo, error)
	// Installed lists every repository this connection may serve. It leaves out archived ones.
	Installed(ctx context.Context) ([]engine.Repo, error)
}

// RepoInfo has a repository's default branch, addresses and archived state.
type RepoInfo struct {
	DefaultBranch string
	CloneURL      string // https, without credentials
	HTMLURL       string
	Archived      bool // and so read-only
}

// ReviewState is a review's verdict, upper case as GitHub's REST API spells it.
type ReviewState string

// The verdicts of a review.
const (
	Approved         ReviewState = "APPROVED"
	ChangesRequested ReviewState = "CHANGES_REQUESTED"
	Commented        ReviewState = "COMMENTED"
	Dismissed        ReviewState = "DISMISSED"
	PendingReview    ReviewState = "PENDING"
)

// ReviewVerdict is one submitted review, in the forge's order.
type ReviewVerdict struct {
	Author engine.Actor
	State  ReviewState
	Commit string
}

// Reviews reads every review of a pull request, oldest first. The caller reduces them to one verdict for each person.
type Reviews interface {
	Reviews(ctx context.Context, repo engine.Repo, number int) ([]ReviewVerdict, error)
	// Authors returns the accounts of the authors and committers of a pull request's commits.
	Authors(ctx context.Context, repo engine.Repo, number int) (Authors, error)
}

// Authors of a pull request's commits.
type Authors struct {
	Logins     []string
	Unresolved []string          // e-mails the forge maps to no account
	ByEmail    map[string]string // logins by lower-case address
}

// Checks reads what CI says of a commit: every run, latest attempts and older
// ones alike.
type Checks interface {
	CheckRuns(ctx context.Context, repo engine.Repo, sha string) ([]green.CheckRun, error)
}

// StatusState is the state of a commit status.
type StatusState string

// The states of a commit status.
const (
	StatusPending StatusState = "pending"
	StatusSuccess StatusState = "success"
	StatusFailure StatusState = "failure"
	StatusError   StatusState = "error"
)

// Status is one commit status. The caller has cut Description to 140
// characters and Context to 255.
type Status struct {
	Context     string
	State       StatusState
	Description string
	TargetURL   string
}

// Statuses writes commit statuses. Writing the same status twice is harmless.
type Statuses interface {
	SetStatus(ctx context.Context, repo engine.Repo, sha string, s Status) error
	// Status reads the newest status of one context, to find out whether a write
	// whose answer was lost was carried out; ErrNotFound when there is none.
	Status(ctx context.Context, repo engine.Repo, sha, name string) (Status, error)
}

// Note is a comment of ours on a pull request.
type Note struct {
	ID   int64
	Body string
}

// Notes writes our notes. FindNote pages through the comments and returns the
// one our own account wrote whose body starts with marker; ErrNotFound if none.
type Notes interface {
	FindNote(ctx context.Context, repo engine.Repo, number int, marker string) (Note, error)
	CreateNote(ctx context.Context, repo engine.Repo, number int, body string) (Note, error)
	// EditNote returns ErrNotFound when the note was deleted.
	EditNote(ctx context.Context, repo engine.Repo, number int, id int64, body string) (Note, error)
}

// Comment is a comment or review body as it stands now.
type Comment struct {
	Ref       engine.CommentRef
	Author    engine.Actor
	Body      string
	URL       string
	CreatedAt time.Time
	Edited    bool
	ViaApp    bool // written through an app rather than by hand
}

// Reaction is an emoji on a comment.
type Reaction string

// The reactions chant uses.
const (
	Seen    Reaction = "eyes"
	Counted Reaction = "+1"
	Refused Reaction = "confused"
)

// Comments reads and answers people's comments. React returns ErrNotSupported for a comment that takes no reactions,
// such as a review body; the caller replies instead. Reply posts one new comment beside the given one. FindReply looks
// there for one by chant that starts with marker, and returns ErrNotFound if there is none.
type Comments interface {
	Comment(ctx context.Context, repo engine.Repo, ref engine.CommentRef) (Comment, error)
	// RecentComments lists comments and review bodies of a pull request, for
	// the sweep that finds commands whose delivery was lost.
	RecentComments(ctx context.Context, repo engine.Repo, number int) ([]Comment, error)
	// CommitComments lists the comments on one commit, for the same sweep; none
	// for a commit the forge does not know.
	CommitComments(ctx context.Context, repo engine.Repo, sha string) ([]Comment, error)
	React(ctx context.Context, repo engine.Repo, ref engine.CommentRef, r Reaction) error
	Reply(ctx context.Context, repo engine.Repo, ref engine.CommentRef, body string) (Note, error)
	FindReply(ctx context.Context, repo engine.Repo, ref engine.CommentRef, marker string) (Note, error)
}

// Permission is what an account may do in a repository, highest grant.
type Permission string

// The permissions, lowest first.
const (
	NoAccess Permission = "none"
	Read     Permission = "read"
	Write    Permission = "write"
	Admin    Permission = "admin"
)

// Actors reads who people are and what they may do, now.
type Actors interface {
	Self(ctx context.Context) (engine.Actor, error)
	Permission(ctx context.Context, repo engine.Repo, login string) (Permission, error)
	// TeamMember: pending invitations are not membership.
	TeamMember(ctx context.Context, org, team, login string) (bool, error)
}

// GitAccess gives the git driver its credentials: an HTTP header such as
// "Authorization: Basic …", made fresh when it is about to expire.
type GitAccess interface {
	GitHeader(ctx context.Context, repo engine.Repo) (string, error)
}

// Forge is a connection to one instance under one credential. It has everything that all adapters implement.
//
// The other interfaces of this package are optional. Each names the forges that lack it, and callers ask for it
// with a type assertion.
type Forge interface { //nolint:interfacebloat // the sum of small interfaces
	Changes
	Repos
	FileLister
	Reviews
	ApprovingReviews
	CommitAuthors
	Pushes
	PullPushes
	Checks
	Statuses
	ApplyJobs
	Notes
	Comments
	Actors
	Accounts
	GitAccess
	Committers
	Installer
}
