// Package record encodes, parses and locates the JSON records of the ledger, the git branch where chant keeps what
// was merged under which approval, what was applied, and which apply is running. It does no I/O.
package record

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// Version is the version of every record here.
const Version = 1

// Merge records what a first-parent commit of a target branch changed, and under which approval. PR is nil for a
// direct push, whose record approves nothing.
type Merge struct {
	Version int           `json:"version"`
	Commit  string        `json:"commit"`
	Base    string        `json:"base"` // the commit that it was compared with
	PR      *int          `json:"pr"`
	Op      string        `json:"op"`
	Gate    string        `json:"gate"`
	Env     string        `json:"env"`
	Project string        `json:"member,omitempty"`
	Digest  digest.Digest `json:"digest"` // plan of the merge commit; "" when nothing was planned
	Status  string        `json:"status"` // of that plan's report
	// Message says why there is no plan, where Status is plan-failed.
	Message string `json:"message,omitempty"`
	// Approval is the state of the pull request's approval when the merge was recorded.
	Approval Approval `json:"approval"`
	// Approved is the digest of the approved plan, if that covers the merge commit's plan. Otherwise it is nil.
	Approved *digest.Digest `json:"approved"`
	// Sources are the hashes of each member's inputs in the approved plan, and Code is what that plan executes. An apply
	// compares both with its own plan.
	Sources   map[string]string             `json:"sources"`
	Code      map[string]terraform.RunsCode `json:"code,omitempty"`
	Authors   []string                      `json:"authors"` // principals
	MergedBy  string                        `json:"mergedBy"`
	Timestamp string                        `json:"timestamp"`
	// PartOf is set if a rebase merge added this commit along with later ones. It is that merge's last commit, whose
	// record has the plan.
	PartOf string `json:"partOf,omitempty"`
	// ApprovedSources are the members' sources at this commit that count as approved. They
	// differ from Sources only by the code whose approvals ReliesOn lists.
	ApprovedSources map[string]string `json:"approvedSources,omitempty"`
	ReliesOn        []Reliance        `json:"reliesOn,omitempty"`
	// Uncovered says by member why the pull request's approval did not count. When roots apply separately, it may count for the others.
	Uncovered map[string]Uncovered `json:"uncovered,omitempty"`
	// Evidence is the hash of the approved sources and evidence, if the plan has any. Downloads
	// are the modules and providers that only the approvals in ReliesOn had.
	Evidence  string                          `json:"evidence,omitempty"`
	Downloads map[string][]terraform.Download `json:"downloads,omitempty"`
	// Changed lists the members whose inputs the commit changed. It is empty if that is not known.
	Changed []string `json:"changed,omitempty"`
	// Renamed has the new name of each root or command that the commit renamed.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Provisional reports that a plan failed for a reason that may be temporary. The record is
	// replaced if a later try succeeds.
	Provisional bool `json:"provisional,omitempty"`
	// HeldRules are earlier commits whose approval requirements stay in force, because a change to them was not
	// approved.
	HeldRules []string `json:"heldRules,omitempty"`
	// RulesWaivedBy are the administrators who let a change to the approval requirements take effect without an approval.
	RulesWaivedBy []string `json:"rulesWaivedBy,omitempty"`
	// SameCode has the unapproved members in which the commit changed only comments and spacing.
	SameCode map[string]SameCode `json:"sameCode,omitempty"`
	// Reviewed are the unapproved members with nothing to apply whose code had enough approving reviews.
	// Only earlier releases write it.
	Reviewed []string `json:"reviewed,omitempty"`
	// Adopted has, by root, the earlier merges whose code the root begins to use with this commit, while other
	// roots have yet to run it.
	Adopted map[string][]IdleMerge `json:"adopted,omitempty"`
	// Needs identifies the owners' approvals and the policy waivers that the commit's own plan needed. It is nil if they
	// are not known.
	Needs []string `json:"needs,omitzero"`
	// OwnedInputs has, by root, the changed inputs that need other code owners than the root does.
	OwnedInputs map[string][]string `json:"ownedInputs,omitempty"`
	// Readers are the roots whose changes the merge's plan could not show, because they read an output that was unknown.
	Readers []string `json:"readers,omitempty"`
	// Feeds are the roots that were planned with the new value of an output that the merge changes.
	Feeds []string `json:"feeds,omitempty"`
	// Previews are those of the Feeds that were planned with stand-ins, so that their real plans may differ.
	Previews []string `json:"previews,omitempty"`
	// Reverts has, by root, the merge whose edits to that root the commit undoes exactly, before they have run.
	Reverts map[string]string `json:"reverts,omitempty"`
	// Own has the changes that this merge adds to those of the unapplied merges before it. It is nil if they are not
	// listed.
	Own OwnChanges `json:"own,omitzero"`
}

// SameCode is a member's sources before and after a commit.
type SameCode struct {
	Before string `json:"before"`
	After  string `json:"after"`
}

// Direct reports that no pull request is known to have added the commit.
func (m Merge) Direct() bool { return m.PR == nil && m.PartOf == "" }

// Reliance is another commit's approval that a merge needs, because that commit reached the base branch after the
// pull request was planned.
type Reliance struct {
	Commit string        `json:"commit"`
	Op     string        `json:"op"`
	Gate   string        `json:"gate"`
	Digest digest.Digest `json:"digest"`
	// Approver is set if the merge needs only this person's approval at that gate, which adds up to a quorum with those of
	// other reliances.
	Approver string `json:"approver,omitempty"`
}

// Uncovered tells users why an approval did not count. If Reason names files, they differ between the commits From
// and To.
type Uncovered struct {
	Reason string `json:"reason"`
	From   string `json:"from,omitempty"`
	To     string `json:"to,omitempty"`
}

// Approval is the state of a gate, and who approved there.
type Approval struct {
	Status     string   `json:"status"` // approved, changed or pending
	ApprovedBy []string `json:"approvedBy,omitempty"`
}

// The ways an apply was allowed.
const (
	ViaMerges  = "merges"
	ViaGate    = "gate"
	ViaRelease = "release" // by chant promote, under the gates of its components
	ViaNothing = "nothing" // there were no changes to approve
)

// Apply records that every selected member has applied a commit, or had no changes at it.
type Apply struct {
	Version    int           `json:"version"`
	Env        string        `json:"env"`
	Commit     string        `json:"commit"`
	Base       string        `json:"base"`
	Digest     digest.Digest `json:"digest"`
	ApprovedBy []string      `json:"approvedBy"`
	Via        string        `json:"via"`
	Timestamp  string        `json:"timestamp"`
	// Sources is the hash of the plan's sources, and Gates are the gates that opened for the apply.
	// The first release wrote neither.
	Sources string `json:"sources,omitempty"`
	Gates   []Gate `json:"gates,omitempty"`
	// Rules is the tip of the branch, whose approval requirements were in force, if that was not Commit.
	Rules string `json:"rules,omitempty"`
	// Central are the central rules that were in force.
	Central []project.CentralRule `json:"central,omitempty"`
	// Correction numbers the drift corrections of Commit, from 1. Their Base is Commit too.
	Correction int `json:"correction,omitempty"`
	// Ahead has the members that are up to date at a newer commit than Commit; see Roots.
	Ahead map[string]string `json:"ahead,omitempty"`
	// These fields are set in the record of an apply of only some members; see PartPath. Members applied or had no
	// changes, and Behind did not. Pending are the commits that the members in Behind still have to apply.
	Members []string `json:"members,omitempty"`
	Behind  []string `json:"behind,omitempty"`
	Pending []string `json:"pending,omitempty"`
	// Void is set at GreenApplyPath after a [Rewrite]. The record then counts as absent.
	Void bool `json:"void,omitempty"`
}

// Gate is a gate that opened, with what was approved there. Sources may be empty.
type Gate struct {
	Op      string        `json:"op"`
	Gate    string        `json:"gate"`
	Digest  digest.Digest `json:"digest"`
	Sources string        `json:"sources,omitempty"`
	// Approver is set if the apply used only this person's approval there, together with approvals of other plans.
	// The gate itself may be closed.
	Approver string `json:"approver,omitempty"`
}

// Attempt records which apply of an environment is running or ran last. Token is a random ID of that run.
type Attempt struct {
	Version   int           `json:"version"`
	Env       string        `json:"env"`
	Commit    string        `json:"commit"`
	Base      string        `json:"base"`
	Digest    digest.Digest `json:"digest"`
	Token     string        `json:"token"`
	StartedAt string        `json:"startedAt"`
	// Rounds has the members of a release that must be planned and approved again after their upstream has applied. The
	// value is the number of that round, or 0 before its approval was asked for.
	Rounds map[string]int `json:"rounds,omitempty"`
	// Started are the commits of earlier attempts that did not finish either, oldest first; see [Unfinished].
	Started []string `json:"started,omitempty"`
	// ApprovedBy are the approvers of what this attempt and those before it have applied.
	ApprovedBy []string `json:"approvedBy,omitempty"`
	// Settled reports that the attempt has recorded each member's outcome; see Roots and Holds.
	Settled bool `json:"settled,omitempty"`
	// Passed are the finished members of components that have command steps. A command has no state to show that it has
	// run.
	Passed []string `json:"passed,omitempty"`
	// Beside has, by token, the older applies that are still finishing some members while newer applies start.
	Beside map[string]Reservation `json:"beside,omitempty"`
	// Void is set after a [Rewrite]. The record then counts as absent.
	Void bool `json:"void,omitempty"`
}

// Reservation is the members that only one apply may change. It has none once that apply has ended.
type Reservation struct {
	Commit  string   `json:"commit"`
	Members []string `json:"members,omitempty"`
}

// JSON returns the record as stored.
func (m Merge) JSON() []byte {
	m.Version = Version
	if m.Sources == nil {
		m.Sources = map[string]string{}
	}
	if m.Authors == nil {
		m.Authors = []string{}
	}
	return encode(m)
}

// JSON returns the record as stored.
func (a Apply) JSON() []byte {
	a.Version = Version
	if a.ApprovedBy == nil {
		a.ApprovedBy = []string{}
	}
	return encode(a)
}

// JSON returns the record as stored.
func (a Attempt) JSON() []byte {
	a.Version = Version
	return encode(a)
}

func encode(v any) []byte {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	_ = enc.Encode(v) //nolint:errchkjson // strings, numbers, lists and maps of them always encode
	return buf.Bytes()
}

// ParseMerge reads a merge record. An invalid record is an error, and must not be taken as approved or as
// unapproved.
func ParseMerge(data []byte) (Merge, error) {
	var m Merge
	if err := decode(data, &m, "pr", "approved", "sources", "authors"); err != nil {
		return Merge{}, fmt.Errorf("reading merge record: %w", err)
	}
	err := errors.Join(
		version(m.Version), sha("commit", m.Commit), sha("base", m.Base), named("env", m.Env), moment("timestamp", m.Timestamp),
		oneOf("approval.status", m.Approval.Status, "approved", "changed", "pending"),
	)
	if m.Approved != nil {
		err = errors.Join(err, named("op", m.Op), named("gate", m.Gate))
		if m.PR == nil || *m.PR <= 0 {
			err = errors.Join(err, errors.New("pr: an approved merge names its pull request"))
		}
		if m.Approved.IsZero() {
			err = errors.Join(err, errors.New("approved: not a plan digest"))
		}
	}
	if err != nil {
		return Merge{}, fmt.Errorf("reading merge record: %w", err)
	}
	return m, nil
}

// ParseApply reads an apply record.
func ParseApply(data []byte) (Apply, error) {
	var a Apply
	if err := decode(data, &a); err != nil {
		return Apply{}, fmt.Errorf("reading apply record: %w", err)
	}
	if err := errors.Join(
		version(a.Version), sha("commit", a.Commit), sha("base", a.Base), named("env", a.Env), moment("timestamp", a.Timestamp),
		oneOf("via", a.Via, ViaMerges, ViaGate, ViaRelease, ViaNothing), ahead(a.Ahead),
	); err != nil {
		return Apply{}, fmt.Errorf("reading apply record: %w", err)
	}
	return a, nil
}

// ParseAttempt reads an attempt.
func ParseAttempt(data []byte) (Attempt, error) {
	var a Attempt
	if err := decode(data, &a); err != nil {
		return Attempt{}, fmt.Errorf("reading apply attempt: %w", err)
	}
	if err := errors.Join(
		version(a.Version), sha("commit", a.Commit), sha("base", a.Base), named("env", a.Env), named("token", a.Token), moment("startedAt", a.StartedAt),
		shas("started", a.Started),
	); err != nil {
		return Attempt{}, fmt.Errorf("reading apply attempt: %w", err)
	}
	return a, nil
}

// decode rejects trailing text and missing required keys. It ignores unknown fields, which a later release may add.
func decode(data []byte, into any, required ...string) error {
	v, err := digest.Decode(data)
	if err != nil {
		return err
	}
	if v.Kind() != digest.Object {
		return fmt.Errorf("want an object, have %s", v.Kind())
	}
	for _, key := range required {
		if v.Get(key).IsAbsent() {
			return fmt.Errorf("%s: missing", key)
		}
	}
	return json.Unmarshal(data, into)
}

var shaPattern = regexp.MustCompile(`^[0-9a-f]{40}(?:[0-9a-f]{24})?$`)

func version(v int) error {
	if v != Version {
		return fmt.Errorf("version: %d is not %d; a newer chant wrote this, update this one", v, Version)
	}
	return nil
}

func sha(field, s string) error {
	if !shaPattern.MatchString(s) {
		return fmt.Errorf("%s: %q is not a full commit sha", field, s)
	}
	return nil
}

func shas(field string, list []string) error {
	var errs []error
	for _, s := range list {
		errs = append(errs, sha(field, s))
	}
	return errors.Join(errs...)
}

func named(field, s string) error {
	if s == "" {
		return fmt.Errorf("%s: missing", field)
	}
	return nil
}

func moment(field, s string) error {
	if _, err := time.Parse(time.RFC3339Nano, s); err != nil {
		return fmt.Errorf("%s: %q is not an ISO 8601 time", field, s)
	}
	return nil
}

func oneOf(field, s string, words ...string) error {
	if slices.Contains(words, s) {
		return nil
	}
	return fmt.Errorf("%s: %q is not one of %q", field, s, words)
}
