// Package gate decides whether a plan has the approvals that it needs. It works only from its arguments: it fetches
// no ledger, reads no clock and verifies no signature. Start at [Decide].
//
// It uses these terms:
//
//   - An op is the pull request, commit or workflow that approvals are filed under. Each op has one append-only gate
//     file on the ledger, the git branch where chant keeps its records.
//   - A gate is a named point where an op waits. It is closed until it has enough valid approvals: its quorum.
//   - A resolution is a line with an approval or a waiver. A waiver overrides one objection, such as a policy's denial.
//   - A pending record says that a run waits at the gate. Like a revocation, it voids all earlier approvals.
//   - A principal is a user's name on the ledger, such as github:alice.
//   - A member is one root or step in a plan. The digest hashes what the plan changes, and the sources hash the files
//     and settings that it was made from.
//   - A ballot is an approval together with the result of checking its approver.
//   - The basis is the approval that the current plan is compared with.
//   - A need is an owner's approval or a waiver that one member requires besides the quorum.
//   - The review rule keeps authors from approving their own changes. Central rules are set by the server.
package gate

import (
	"bytes"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// The values of Record.Kind. An approval or a waiver is written with no kind.
const (
	KindPending    = "pending"
	KindResolution = "resolution"
)

// The values of Record.Origin for a record that a person made: on the command line, or by a comment or review on the
// forge.
const (
	OriginCLI   = "cli"
	OriginForge = "forge"
)

// Record is one line of a gate file: an approval, a waiver, a pending record or a revocation. Lines are never
// rewritten.
type Record struct {
	Version   int // always 1
	Kind      string
	Op, Gate  string
	Timestamp string // as written, see Time

	// PlanDigest is the plan that waits or that was approved. It is zero if the line names none. OtherDigest holds the
	// field's text if that is not a valid digest, and matches no plan.
	PlanDigest  digest.Digest
	OtherDigest string
	Environment string
	Note, URL   string
	Origin      string // channel of the writer: cli, forge, mcp, acp

	// The next fields are set only in pending records and revocations.
	ExpiresAt   string
	Description string
	RunID       string
	RevokedBy   string       // set on a revocation
	ActedAt     string       // the forge's time of a revocation or an approval, if it has one
	Approval    digest.Value // a quorum or policy block, kept as written
	// MinApprovals and Signed copy the gate's settings, so that lists of waiting gates can show them. They never open a
	// gate.
	MinApprovals int
	Signed       bool

	// The next fields belong to approvals and waivers.
	ResolvedBy string // principal
	// Account is the ID of the approver on the forge, or 0. It stays when they are renamed.
	Account            int64
	SameOriginOverride bool
	Approver           *Approver
	PolicyDecision     digest.Value
	Seal               digest.Value
	RelayedBy          string
	Sources            string // hash of the sources shown with the document approved
	// Head and Base identify the approved plan of a pull request: it was made from Head merged into Base.
	Head, Base string
	// Waives, if set, makes the line a waiver of the finding with that ID. A waiver is not an approval.
	Waives string
	// Fingerprints has the [Need.Fingerprint] values of the approved plan, separated by spaces. It is set if the plan
	// itself could not be stored.
	Fingerprints string
	// Confirmation is the server's proof that it read the approval from the forge.
	Confirmation string
}

// GivenAt returns when an approval was given, for comparison with a hold or a revocation. It prefers the forge's time,
// because chant can read a comment long after it was posted. That time has whole seconds, so one is added.
func (r Record) GivenAt() string {
	posted, ok := parseTime(r.ActedAt)
	if !ok {
		return r.Timestamp
	}
	return min(Timestamp(posted.Add(time.Second)), r.Timestamp)
}

// SamePerson reports whether two approvals have one account or one name.
func (r Record) SamePerson(other Record) bool {
	if r.Account != 0 && r.Account == other.Account {
		return true
	}
	return canonical(r.ResolvedBy) == canonical(other.ResolvedBy)
}

// HeadOnly reports whether the approval identifies its code only by commits, because its plan was not stored.
func (r Record) HeadOnly() bool { return r.Sources == "" && r.Head != "" }

// Approver is what an approval record says about the kind and the roles of its approver.
type Approver struct {
	Kind  string // human or agent
	Roles []string
}

// IsResolution reports whether the line is an approval or a waiver. Any other line voids approvals, even one of an
// unknown kind, so that doubt never opens a gate.
func (r Record) IsResolution() bool { return r.Kind == "" || r.Kind == KindResolution }

// ByAgent reports whether an AI agent gave the approval: the line says so, or it came over an agent protocol.
func (r Record) ByAgent() bool {
	said := r.Approver != nil && r.Approver.Kind != "" && r.Approver.Kind != "human"
	return said || isAgentChannel(r.Origin)
}

// isAgentChannel reports whether origin is a protocol that AI agents use.
func isAgentChannel(origin string) bool { return origin == "mcp" || origin == "acp" }

// Time parses Timestamp. ok is false if it is not an RFC 3339 time.
func (r Record) Time() (t time.Time, ok bool) { return parseTime(r.Timestamp) }

func parseTime(s string) (time.Time, bool) {
	t, err := time.Parse(time.RFC3339Nano, s)
	return t, err == nil
}

// Timestamp formats a time for a gate file: UTC with milliseconds.
func Timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Path returns the path of an op's gate file under a ledger prefix. A comment can name any op, so characters that could
// leave the directory are escaped.
func Path(prefix, op string) string { return prefix + "_gates/" + url.PathEscape(op) + ".jsonl" }

// AppendLine returns a gate file's content with one more line. Lines are joined by LF, with none after the last.
func AppendLine(content, line []byte) []byte {
	content = bytes.TrimSuffix(content, []byte("\n"))
	out := make([]byte, 0, len(content)+1+len(line))
	if len(content) > 0 {
		out = append(append(out, content...), '\n')
	}
	return append(out, line...)
}

// ParseFile reads a gate file. Blank lines are skipped; malformed ones are skipped
// and counted.
func ParseFile(data []byte) (lines []Record, malformed int) {
	for text := range bytes.SplitSeq(data, []byte("\n")) {
		text = bytes.TrimSpace(text)
		if len(text) == 0 {
			continue
		}
		r, err := ParseLine(text)
		if err != nil {
			malformed++
			continue
		}
		lines = append(lines, r)
	}
	return lines, malformed
}

// ParseLine reads one line. The error names the field.
func ParseLine(text []byte) (Record, error) {
	v, err := digest.Decode(text)
	if err != nil {
		return Record{}, fmt.Errorf("reading gate line: %w", err)
	}
	if v.Kind() != digest.Object {
		return Record{}, fmt.Errorf("reading gate line: want an object, have %s", v.Kind())
	}
	p := fieldReader{v: v}
	r := Record{
		Version: p.version(),
		Kind:    p.kind(),
		Op:      p.required("op"), Gate: p.required("gate"), Timestamp: p.required("timestamp"),
		Environment: p.optional("environment"), Note: p.optional("note"), URL: p.optional("url"), Origin: p.optional("origin"),
		ExpiresAt: p.optional("expiresAt"), Description: p.optional("description"), RunID: p.optional("runId"),
		RevokedBy: p.optional("revokedBy"), ActedAt: p.optional("actedAt"), Approval: v.Get("approval"),
		ResolvedBy: p.optional("resolvedBy"), PolicyDecision: v.Get("policyDecision"), Seal: v.Get("seal"),
		RelayedBy: p.optional("relayedBy"), Sources: p.optional("sources"), Approver: approverOf(v.Get("approver")),
		Head: p.optional("head"), Base: p.optional("base"), Waives: p.optional("waives"), Fingerprints: p.optional("fingerprints"),
		Confirmation: p.optional("confirmation"),
	}
	r.SameOriginOverride, _ = v.Get("sameOriginOverride").Bool()
	r.PlanDigest, r.OtherDigest = p.planDigest()
	r.Signed, _ = v.Get("signed").Bool()
	r.MinApprovals = int(p.number("minApprovals"))
	if r.Origin == OriginForge { // no signature covers "account"
		r.Account = p.number("account")
	}
	switch {
	case r.IsResolution():
		p.required("resolvedBy")
		if !v.Get("environment").IsAbsent() { // ignoring a malformed value would approve all environments
			p.required("environment")
		}
	case r.Kind == KindPending:
		p.required("expiresAt")
	}
	if p.err != nil {
		return Record{}, fmt.Errorf("reading gate line: %w", p.err)
	}
	return r, nil
}

// fieldReader reads the fields of one line and keeps the first error.
type fieldReader struct {
	v   digest.Value
	err error
}

func (p *fieldReader) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf(format, args...)
	}
}

func (p *fieldReader) version() int {
	if !digest.Equal(p.v.Get("version"), digest.IntOf(1)) {
		p.fail("version is not 1")
	}
	return 1
}

func (p *fieldReader) required(name string) string {
	s, ok := p.v.Get(name).Text()
	if !ok {
		p.fail("%s is not a string", name)
	}
	return s
}

// optional returns a string field, or "" if it is missing or has another type.
func (p *fieldReader) optional(name string) string {
	s, _ := p.v.Get(name).Text()
	return s
}

// number returns an integer field, or 0 if it is missing or not an integer.
func (p *fieldReader) number(name string) int64 {
	text, _ := p.v.Get(name).MarshalJSON()
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return n
}

// kind returns a record's "kind" field, or "" if it is missing. A value that is not a string becomes an unknown kind, so
// that the record is not read as an approval.
func (p *fieldReader) kind() string {
	v := p.v.Get("kind")
	if s, ok := v.Text(); ok || v.IsAbsent() {
		return s
	}
	return "(no text)"
}

func (p *fieldReader) planDigest() (digest.Digest, string) {
	v := p.v.Get("planDigest")
	if v.IsAbsent() {
		return digest.Digest{}, ""
	}
	s, ok := v.Text()
	if !ok {
		p.fail("planDigest is not a string")
		return digest.Digest{}, ""
	}
	d, err := digest.Parse(s)
	if err != nil {
		return digest.Digest{}, s
	}
	return d, ""
}

func approverOf(v digest.Value) *Approver {
	if v.Kind() != digest.Object {
		return nil
	}
	a := &Approver{}
	a.Kind, _ = v.Get("kind").Text()
	roles := v.Get("roles")
	for i := range roles.Len() {
		if role, ok := roles.At(i).Text(); ok {
			a.Roles = append(a.Roles, role)
		}
	}
	return a
}

// Line is the record as a ledger line: one JSON object, keys sorted, no spaces,
// no final LF. Empty fields are left out.
func (r Record) Line() []byte {
	fields := map[string]digest.Value{
		"version":        digest.IntOf(1),
		"op":             digest.StringOf(r.Op),
		"gate":           digest.StringOf(r.Gate),
		"timestamp":      digest.StringOf(r.Timestamp),
		"approval":       r.Approval,
		"policyDecision": r.PolicyDecision,
		"seal":           r.Seal,
	}
	text := func(name, s string) {
		if s != "" {
			fields[name] = digest.StringOf(s)
		}
	}
	text("kind", r.Kind)
	text("planDigest", r.PlanDigest.String()+r.OtherDigest)
	text("environment", r.Environment)
	text("note", r.Note)
	text("url", r.URL)
	text("origin", r.Origin)
	text("description", r.Description)
	text("runId", r.RunID)
	text("revokedBy", r.RevokedBy)
	text("actedAt", r.ActedAt)
	text("relayedBy", r.RelayedBy)
	text("sources", r.Sources)
	text("head", r.Head)
	text("base", r.Base)
	text("waives", r.Waives)
	text("fingerprints", r.Fingerprints)
	text("confirmation", r.Confirmation)
	text("expiresAt", r.ExpiresAt)
	// Write the fields that ParseLine requires even when they are empty.
	switch {
	case r.IsResolution():
		fields["resolvedBy"] = digest.StringOf(r.ResolvedBy)
	case r.Kind == KindPending:
		fields["expiresAt"] = digest.StringOf(r.ExpiresAt)
	}
	if r.SameOriginOverride {
		fields["sameOriginOverride"] = digest.BoolOf(true)
	}
	if r.Account != 0 {
		fields["account"] = digest.IntOf(r.Account)
	}
	if r.MinApprovals != 0 {
		fields["minApprovals"] = digest.IntOf(int64(r.MinApprovals))
	}
	if r.Signed {
		fields["signed"] = digest.BoolOf(true)
	}
	if r.Approver != nil {
		fields["approver"] = r.Approver.value()
	}
	// Encoding a digest.Value that is not absent cannot fail.
	line, _ := digest.ObjectOf(fields).MarshalJSON()
	return line
}

func (a Approver) value() digest.Value {
	fields := map[string]digest.Value{}
	if a.Kind != "" {
		fields["kind"] = digest.StringOf(a.Kind)
	}
	if len(a.Roles) > 0 {
		roles := make([]digest.Value, len(a.Roles))
		for i, role := range a.Roles {
			roles[i] = digest.StringOf(role)
		}
		fields["roles"] = digest.ArrayOf(roles...)
	}
	return digest.ObjectOf(fields)
}
