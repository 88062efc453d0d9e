package gather

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// Obstacle is a failed check or a rejected push that keeps a commit from being applied. Jobs store it, so that notes can
// name it.
type Obstacle struct {
	Failed   []string   `json:"failed,omitempty"`
	Revoked  bool       `json:"revoked,omitempty"`
	Rejected *Rejection `json:"rejected,omitempty"`
	// Ledger is the ledger's tip when a ledger or lease push was rejected. A job that
	// succeeds moves the tip, which ends the obstacle.
	Ledger string `json:"ledger,omitempty"`
}

// Rejection is the stored form of a rejected push, or of a job that is postponed after crashes of the server.
type Rejection struct {
	Ref    string `json:"ref"`
	Reason string `json:"reason"`
	Remote string `json:"remote,omitempty"`
	Aside  *Aside `json:"aside,omitempty"`
}

// RejectionOf returns the stored form of a rejected push, or nil for nil.
func RejectionOf(r *git.Rejected) *Rejection {
	if r == nil {
		return nil
	}
	return &Rejection{Ref: r.Ref, Reason: r.Reason, Remote: r.Remote}
}

// Same compares two obstacles without the remote's message. That may differ on each attempt, and reporting a change causes
// another attempt.
func (o Obstacle) Same(p Obstacle) bool {
	return slices.Equal(o.Failed, p.Failed) && o.Revoked == p.Revoked && o.Ledger == p.Ledger && (o.Rejected == nil) == (p.Rejected == nil)
}

// TickFact stores the Obstacle of a commit's checks or tag.
func TickFact(sha string) hosting.Fact[Obstacle] {
	return hosting.NewFact[Obstacle]("tick", sha)
}

// RejectedFact stores the Obstacle of a branch's jobs.
func RejectedFact(branch string) hosting.Fact[Obstacle] {
	return hosting.NewFact[Obstacle]("rejected", branch)
}

// ObstacleAt reads a stored obstacle.
func (r Reader) ObstacleAt(ctx context.Context, client *repository.Client, fact hosting.Fact[Obstacle]) (Obstacle, error) {
	return fact.Load(ctx, r.Facts, client.Repo)
}

// rejectedWrite returns the rejected ledger or lease push that holds up a branch, or nil.
func (r Reader) rejectedWrite(ctx context.Context, client *repository.Client, branch string) (*Rejection, error) {
	o, err := r.ObstacleAt(ctx, client, RejectedFact(branch))
	if err != nil || o.Rejected == nil {
		return nil, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil || snap.Tip() != o.Ledger {
		return nil, err
	}
	return o.Rejected, nil
}

// BlockedByPush describes a rejected push. It returns the zero value for nil.
func BlockedByPush(r *Rejection) mergestatus.Wait {
	if r == nil {
		return mergestatus.Wait{}
	}
	if r.Aside != nil {
		return r.Aside.blocked()
	}
	kind := "lease"
	switch {
	case strings.HasPrefix(r.Ref, "refs/tags/"):
		kind = "tag"
	case r.Ref == "refs/heads/"+ledger.Branch:
		kind = "ledger"
	}
	text := strings.TrimSpace(r.Remote + "\n" + r.Reason)
	return mergestatus.Wait{
		Reason: mergestatus.ReasonPushRejected, Failure: true,
		Description: note.Description(kind + " push rejected: " + strings.ReplaceAll(cmp.Or(r.Remote, r.Reason), "\n", " ")),
		Details:     "The forge rejected the push of " + note.Inline(r.Ref) + ":\n\n" + note.Fence("", text) + "\n" + pushFix(text) + " The push is retried automatically.\n",
	}
}

// refInTheWay matches git's refusal to create a ref whose name is below or above that of another.
var refInTheWay = regexp.MustCompile(`'(refs/\S+)' exists; cannot create`)

// pushFix returns the next step for the forge's rejection of a push.
func pushFix(rejection string) string {
	inTheWay := refInTheWay.FindStringSubmatch(rejection)
	switch {
	case inTheWay != nil:
		return "Rename or delete " + note.Inline(inTheWay[1]) + ", because git cannot store both names."
	case strings.Contains(rejection, "workflow") && strings.Contains(rejection, "timeout"):
		return "GitHub timed out while checking whether the push changes workflows. If that repeats, grant chant write permission for workflows " +
			"in the app's settings, and accept it in the installation's."
	case strings.Contains(rejection, "workflow"):
		return "Grant chant write permission for workflows, or wait for a newer green commit."
	}
	return "Allow chant's account to push this ref: check its role, protected branches and tags, and push rules."
}

// Aside is a job that is postponed because it was running in repeated crashes of the server.
type Aside struct {
	Kind    string    `json:"kind"`
	Crashes int       `json:"crashes"`
	Until   time.Time `json:"until"`
	Ref     string    `json:"ref"` // finds the job in the log
}

// Why says in a line that the job is set aside.
func (a Aside) Why() string {
	return fmt.Sprintf("%s job set aside: the server crashed %d times while it ran", a.Kind, a.Crashes)
}

func (a Aside) blocked() mergestatus.Wait {
	return mergestatus.Wait{
		Reason: mergestatus.ReasonJobFailing, Failure: true,
		Description: note.Description(a.Why() + "; comment chant apply to try again"),
		Details: fmt.Sprintf("The server crashed %d times while this branch's %s job ran, so the job is set aside until %s UTC. "+
			"The operator finds it in the log as %s. Comment `chant apply` to try it now.\n", a.Crashes, a.Kind, a.Until.UTC().Format("2006-01-02 15:04"), a.Ref),
	}
}
