package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// MaxAnnotations and MaxCheckSummary are the limits of a Check. The summary's is in bytes.
const (
	MaxAnnotations  = 50
	MaxCheckSummary = 65_535
)

// Check is a completed check run with the name engine.DetailsCheck.
type Check struct {
	// Number is the pull request, or 0 for a merge queue's commit.
	Number int
	// Failed makes the check fail. Otherwise it is neutral.
	Failed bool
	// Title is plain text, and Summary is Markdown. URL may be empty.
	Title, Summary, URL string
	Annotations         []Annotation
	// PlanAgain adds the button of that name.
	PlanAgain bool
}

// Annotation is an error at a line of a file. Its texts are plain, and Title has at most 255 characters.
type Annotation struct {
	Path           string
	Line           int
	Title, Message string
}

// CheckWriter creates check runs. It is optional: only GitHub has it.
type CheckWriter interface {
	// CanWriteChecks reports whether the connection has the permission. The answer is cached.
	CanWriteChecks(ctx context.Context) (bool, error)
	// CreateCheck adds a check run to a commit. The forge shows the newest one.
	CreateCheck(ctx context.Context, repo engine.Repo, sha string, check Check) error
}
