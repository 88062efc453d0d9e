package forges

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
)

// Installer is the part of a Forge that sets a repository up for chant, and checks that setup.
type Installer interface {
	Inspector
	ReviewInspector
	WebhookWriter
	Proposer
}

// Inspector reads how a repository is set up for chant. It changes nothing.
type Inspector interface {
	// MissingAccess lists what chant's account or token lacks. With ErrNotSupported, the
	// list has only what the forge reveals.
	MissingAccess(ctx context.Context, repo engine.Repo) ([]Access, error)
	// Webhooks lists the repository's own webhooks, or that of the GitHub App.
	Webhooks(ctx context.Context, repo engine.Repo) ([]Webhook, error)
	// Protection evaluates the rules for a full ref name, which need not exist.
	Protection(ctx context.Context, repo engine.Repo, ref string) (Protection, error)
}

// ErrNeedsPaidPlan means that the repository's pricing plan has no rules for refs, so that none is protected.
var ErrNeedsPaidPlan = errors.New("the repository's plan cannot protect branches or tags")

// Access is a permission, role, scope or version.
type Access struct {
	Name, UsedFor string
	Optional      bool
	// Fix is the next step, unless that is to grant a permission.
	Fix string
}

// Webhook is a webhook as the forge reports it.
type Webhook struct {
	URL    string
	Active bool
	// Missing lists the events that chant needs and does not get. MissingOptional lists
	// those that not every version of the forge has.
	Missing, MissingOptional []string
	// Faults are other settings that lose deliveries.
	Faults []string
	// LastFailure describes the newest delivery if it failed and the forge reports that.
	LastFailure string
}

// Protection is the effect of a repository's rules on one ref. Its texts are for users.
type Protection struct {
	// Open says why any user with write access can change the ref.
	Open string
	// Others lists who may change a restricted ref besides chant. OthersHidden is set if
	// the forge does not show them.
	Others       []string
	OthersHidden bool
	// Blocked says why chant cannot push the ref, and Unsure why that is not known.
	Blocked, Unsure string
	// Permanent is set if chant may be unable to delete the ref. It is valid with an error too.
	Permanent bool
}

// WebhookWriter sets up webhooks.
type WebhookWriter interface {
	// EnsureWebhook leaves one webhook for the URL, with this secret, and returns what the forge stored.
	EnsureWebhook(ctx context.Context, repo engine.Repo, url, secret string) (Webhook, error)
}

// TagRemover deletes a protected tag through the API. It is optional: only GitLab has it, because git cannot
// delete such a tag there.
type TagRemover interface {
	RemoveTag(ctx context.Context, repo engine.Repo, name string) error
}

// ReviewInspector reads whether a branch takes changes without a review.
type ReviewInspector interface {
	// Unreviewed says why a user with write access needs no review, or returns "".
	Unreviewed(ctx context.Context, repo engine.Repo, branch string) (string, error)
}

// ErrRuleExists means that no rule was added, because it could override or widen an existing one.
var ErrRuleExists = errors.New("an existing rule may cover it, and chant changes none")

// Protector restricts refs to chant's account, or to its role on GitLab. It may return ErrRuleExists.
// It is optional: GitHub lacks it.
type Protector interface {
	ReserveBranch(ctx context.Context, repo engine.Repo, branch string) error
	// ReserveTags protects the tags below a prefix, which ends with a slash.
	ReserveTags(ctx context.Context, repo engine.Repo, prefix string) error
}

// RequiredStatuses reads which statuses a branch protection requires. It is optional: only Forgejo has it, because
// only there does onboarding require the plan's status before the declaration is merged.
type RequiredStatuses interface {
	RequiresStatus(ctx context.Context, repo engine.Repo, branch, status string) (bool, error)
}
