// Package gate reads and decides gates: approvals of one plan, kept as facts in
// an append-only file per op. It decides from lines and facts given to it; it
// fetches no ledger, reads no clock and verifies no signature.
package gate

import (
	"bytes"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// The kinds of line. A resolution is written with no kind.
const (
	KindPending    = "pending"
	KindResolution = "resolution"
)

// The origins of a line that a person wrote.
const (
	OriginCLI   = "cli"
	OriginForge = "forge"
)

// Record is one line of a gate file: a pending fact, which says that a run
// reached the gate and voids every approval before it, or a resolution, which is
// an approval. Lines are never rewritten.
type Record struct {
	Version   int // always 1
	Kind      string
	Op, Gate  string
	Timestamp string // as written, see Time

	// PlanDigest is the plan the run reached the gate with, or the plan
	// approved; zero when the line names none. OtherDigest holds text found in
	// its place that is no digest: it equals no plan.
	PlanDigest  digest.Digest
	OtherDigest string
	Environment string
	Note, URL   string
	Origin      string // channel of the writer: cli, forge, mcp, acp

	// Of a pending fact.
	ExpiresAt   string
	Description string
	RunID       string
	RevokedBy   string       // set on a revocation
	ActedAt     string       // the forge's time of a revocation or an approval, if it has one
	Approval    digest.Value // quorum or policy block, as it stands
	// MinApprovals and Signed repeat the gate's rule for lists of waiting gates. They decide nothing.
	MinApprovals int
	Signed       bool

	// Of a resolution.
	ResolvedBy string // principal
	// Account is the ID of the approver on the forge, or 0. It stays when they are renamed.
	Account            int64
	SameOriginOverride bool
	Approver           *Approver
	PolicyDecision     digest.Value
	Seal               digest.Value
	RelayedBy          string
	Sources            string // hash of the sources shown with the document approved
	// The approved plan of a pull request is that of Head merged into Base.
	Head, Base string
	// Waives makes the resolution a waiver of that finding, which approves nothing.
	Waives string
	// Fingerprints are those of the plan's needs, separated by spaces, if the plan itself could not be stored.
	Fingerprints string
	// Confirmation is the seal of the server that read the approval from the forge.
	Confirmation string
}

// GivenAt is when an approval was given, to compare with a hold or with another merge's revocation.
// A comment can be read long after it was posted, and the forge gives only the second of that.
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

// HeadOnly reports that an approval names the planned commits and stored no plan.
func (r Record) HeadOnly() bool { return r.Sources == "" && r.Head != "" }

// Approver is what a resolution says about who approved.
type Approver struct {
	Kind  string // human or agent
	Roles []string
}

// IsResolution tells an approval from a fact that voids. A kind this version
// does not know voids: doubt never opens a gate.
func (r Record) IsResolution() bool { return r.Kind == "" || r.Kind == KindResolution }

// ByAgent reports that no person made this resolution: it says so, or it came
// over a channel a model speaks through.
func (r Record) ByAgent() bool {
	said := r.Approver != nil && r.Approver.Kind != "" && r.Approver.Kind != "human"
	return said || modelAuthored(r.Origin)
}

// modelAuthored are the channels a model speaks through.
func modelAuthored(origin string) bool { return origin == "mcp" || origin == "acp" }

// Time is Timestamp as an instant; ok is false when it is no ISO 8601 time with
// a zone.
func (r Record) Time() (t time.Time, ok bool) { return parseTime(r.Timestamp) }

func parseTime(s string) (time.Time, bool) {
	t, err := time.Parse(time.RFC3339Nano, s)
	return t, err == nil
}

// Timestamp writes an instant as the lines hold it: UTC with milliseconds.
func Timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Path is the gate file of an op under a ledger prefix. Comments can name any op,
// so characters that could leave the folder are escaped; the names chant gives ops
// have none.
func Path(prefix, op string) string { return prefix + "_gates/" + url.PathEscape(op) + ".jsonl" }

// AppendLine is the content of a gate file with one more line: lines are joined by
// LF and the last has none.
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
	if r.Origin == OriginForge { // no signature covers it
		r.Account = p.number("account")
	}
	switch {
	case r.IsResolution():
		p.required("resolvedBy")
		if !v.Get("environment").IsAbsent() { // read as missing it could count where it should not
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

// fieldReader takes fields of one line and keeps the first error.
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

// optional is a string field; missing, or of another type, it is empty.
func (p *fieldReader) optional(name string) string {
	s, _ := p.v.Get(name).Text()
	return s
}

// number is 0 for a field that is missing or no integer.
func (p *fieldReader) number(name string) int64 {
	text, _ := p.v.Get(name).MarshalJSON()
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return n
}

// kind is empty only where the line has none, so that a kind of another type is
// one this version does not know.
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
	// What a reader requires is written even when it is empty.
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
	// Objects are written key-sorted and compact, numbers as they were read; a
	// value that exists always encodes.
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
