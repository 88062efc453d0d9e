package gate

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// DefaultTimeout is how long a pending record lists its gate as waiting. Approvals do not expire with it.
const DefaultTimeout = 48 * time.Hour

// maxSkew bounds how far ahead of the writer's own clock an approval may be
// stamped.
const maxSkew = 5 * time.Minute

// Reasons a new approval is not written.
var (
	// ErrSkew means that another writer's clock is ahead, so the approval's timestamp would be in the future.
	ErrSkew = errors.New("the gate's newest record has a timestamp more than 5 minutes ahead of this clock")
	// ErrSameOrigin means that an AI agent tried to approve a run over the channel that started it.
	ErrSameOrigin = errors.New("the approval comes over the same channel as the run it approves")
)

// Stamp returns the timestamp for the next line of a gate file: now, or a millisecond after the newest line if that is
// later, so that file order and time order agree. skewed reports that it is more than 5 minutes ahead of now. An
// approval must then not be written, but a revocation always is.
func Stamp(lines []Record, now time.Time) (stamp time.Time, skewed bool) {
	stamp = now.UTC().Truncate(time.Millisecond)
	for _, r := range lines {
		if t, ok := r.Time(); ok {
			if next := t.UTC().Add(time.Millisecond).Truncate(time.Millisecond); next.After(stamp) {
				stamp = next
			}
		}
	}
	return stamp, stamp.Sub(now) > maxSkew
}

// NewPending returns the record that a run waits at the gate with q.Digest. lines is the op's gate file. The caller
// adds RunID and URL if it has them.
func NewPending(q Query, lines []Record, timeout time.Duration, description string) Record {
	at, _ := Stamp(lines, q.Now)
	r := Record{
		Version: 1, Kind: KindPending, Op: q.Op, Gate: q.Gate, Environment: q.Env,
		Timestamp: Timestamp(at), ExpiresAt: Timestamp(at.Add(timeout)),
		PlanDigest: q.Digest, Description: description, Origin: "cli", Signed: q.Rule.Signed(),
	}
	if q.Rule.MinApprovals > 1 {
		r.MinApprovals = q.Rule.MinApprovals
	}
	return r
}

// Act is one person's approval or revocation.
type Act struct {
	Op, Gate, Env string
	By            string // principal
	Account       int64  // its ID on the forge, or 0
	Note, URL     string // URL of the comment, or absolute http(s) address given
	Origin        string // cli, forge, mcp or acp
	// At is the forge's time of the comment or review. It is zero for other origins.
	At time.Time
}

// Approval is an act that approves one plan.
type Approval struct {
	Act
	Digest          digest.Digest
	Sources         string // cover.Side.Hash of the plan shown
	Head, Base      string // the commits that a pull request was planned from
	Agent           bool   // always true in effect if Origin is mcp or acp
	Roles           []string
	AllowSameOrigin bool
	// Waives and Fingerprints are as in Record.
	Waives, Fingerprints string
}

// NewResolution returns the unsigned line for an approval. It fails if the plan or the approver is missing or the URL
// is not an absolute http(s) URL, and with ErrSameOrigin or ErrSkew.
func NewResolution(a Approval, lines []Record, now time.Time) (Record, error) {
	if err := a.check(); err != nil {
		return Record{}, err
	}
	if a.Digest.IsZero() {
		return Record{}, errors.New("an approval needs a plan: add --plan and the full digest")
	}
	standing, _ := lastVoiding(lines, a.Op, a.Gate, a.Env)
	same := standing >= 0 && isAgentChannel(a.Origin) && lines[standing].Origin == a.Origin
	if same && !a.AllowSameOrigin {
		return Record{}, fmt.Errorf("%w (%s): approve over another channel", ErrSameOrigin, a.Origin)
	}
	at, skewed := Stamp(lines, now)
	if skewed {
		return Record{}, fmt.Errorf("%w: its timestamp would be %s; check the clocks, or approve again after that time", ErrSkew, Timestamp(at))
	}
	kind := "human"
	if a.Agent || isAgentChannel(a.Origin) {
		kind = "agent"
	}
	return Record{
		Version: 1, Op: a.Op, Gate: a.Gate, Environment: a.Env, Timestamp: Timestamp(at),
		PlanDigest: a.Digest, ResolvedBy: a.By, Account: a.Account, Note: a.Note, URL: a.URL, Origin: a.Origin,
		Approver: &Approver{Kind: kind, Roles: a.Roles}, SameOriginOverride: same, Sources: a.Sources,
		Head: a.Head, Base: a.Base, Waives: a.Waives, Fingerprints: a.Fingerprints, ActedAt: a.actedAt(),
	}, nil
}

// NewRevocation returns the line that permanently voids a gate's earlier approvals. Clock skew never prevents it. An
// empty Env voids them in every environment. It copies the last pending record's description and approval block,
// because they say what the gate asks for.
func NewRevocation(a Act, lines []Record, now time.Time) (Record, error) {
	if err := a.check(); err != nil {
		return Record{}, err
	}
	at, _ := Stamp(lines, now)
	r := Record{
		Version: 1, Kind: KindPending, Op: a.Op, Gate: a.Gate, Environment: a.Env,
		Timestamp: Timestamp(at), ExpiresAt: Timestamp(at),
		RevokedBy: a.By, Note: a.Note, URL: a.URL, Origin: a.Origin, ActedAt: a.actedAt(),
	}
	if i, _ := lastVoiding(lines, a.Op, a.Gate, a.Env); i >= 0 {
		r.PlanDigest = lines[i].PlanDigest
		r.Description = lines[i].Description
		r.Approval = lines[i].Approval
	}
	return r, nil
}

func (a Act) actedAt() string {
	if a.At.IsZero() {
		return ""
	}
	return Timestamp(a.At)
}

func (a Act) check() error {
	switch {
	case a.Op == "" || a.Gate == "":
		return errors.New("the op and the gate are required")
	case strings.TrimSpace(a.By) == "":
		return errors.New("the approver is required")
	case a.URL == "":
		return nil
	}
	u, err := url.Parse(a.URL)
	isHTTP := err == nil && slices.Contains([]string{"http", "https"}, u.Scheme)
	if !isHTTP || u.Host == "" {
		return fmt.Errorf("%q is not an absolute http or https URL", a.URL)
	}
	return nil
}
