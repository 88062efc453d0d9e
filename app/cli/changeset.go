package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/plans/choudoufu"
	"github.com/chant-bot/chant/engine/plans/lifecycle"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/warden"
)

// maxInput bounds one file of the change-set commands.
const maxInput = 256 << 20

// input reads a file of the command line, or standard input for "-".
func (h *Host) input(path string) ([]byte, error) {
	in, shown := h.Stdin, "standard input"
	if path != "-" {
		f, err := os.Open(h.process().path(path))
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }()
		in, shown = f, path
	}
	data, err := declare.ReadAll(in, shown, maxInput)
	if err != nil {
		return nil, err
	}
	return declare.UTF8(data), nil
}

// readRepositoryFile refuses a file that is too large to parse, without loading it.
func readRepositoryFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return declare.ReadAll(f, filepath.Base(path), declare.MaxDocument)
}

// shownName is a file of the command line as errors name it.
func shownName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

// PartOptions are those of `chant change-set part`.
type PartOptions struct {
	Planner      string `default:"terraform" enum:"terraform,tofu,choudoufu,choudoufu-set,chant,warden" help:"Planner that made the plan: ${enum}."`
	Member       string `placeholder:"MEMBER" help:"Name of the change-set member. Required, except with choudoufu-set, where each root is a member."`
	Scope        string `placeholder:"SCOPE" help:"Estate or workspace that the plan targets. For terraform, tofu and choudoufu."`
	NativeDigest string `placeholder:"DIGEST" help:"The planner's own hash of the plan. For terraform, tofu and choudoufu."`
	File         string `arg:"" name:"plan" help:"The planner's JSON, such as show -json of a saved plan; - is standard input."`
	Lexicon      string `placeholder:"LEXICON" help:"Lexicon of entries that name none. For chant (default: chant) and warden (default: github)."`
}

const (
	setPlanner       = "choudoufu-set"
	lifecyclePlanner = "chant"
	wardenPlanner    = "warden"
)

// check refuses flags that the planner's adapter would ignore.
func (o PartOptions) check() error {
	takesLexicon := o.Planner == lifecyclePlanner || o.Planner == wardenPlanner
	switch set := o.Planner == setPlanner; {
	case !set && o.Member == "":
		return Misuse("missing flags: --member=MEMBER; see chant change-set part --help")
	case set && o.Member != "":
		return Misuse("--planner %s names each member after its root; remove --member", o.Planner)
	case !takesLexicon && o.Lexicon != "":
		return Misuse("--lexicon is for --planner chant and warden; remove it")
	case (set || takesLexicon) && o.Scope+o.NativeDigest != "":
		return Misuse("--scope and --native-digest are for --planner terraform, tofu and choudoufu; remove them")
	}
	return nil
}

// Part prints the change-set part of a plan, or the list of parts of a set plan.
func Part(h *Host, o PartOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	data, err := h.input(o.File)
	if err != nil {
		return err
	}
	parts, err := o.convert(data)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", shownName(o.File), err)
	case o.Planner == setPlanner:
		return h.out().json(parts)
	}
	return h.out().json(parts[0])
}

func (o PartOptions) convert(data []byte) ([]changeset.Part, error) {
	plan, err := decodePlan(data)
	if err != nil {
		return nil, err
	}
	var part changeset.Part
	switch o.Planner {
	case setPlanner:
		return choudoufu.Parts(plan)
	case lifecyclePlanner:
		part, err = lifecycle.Part(o.Member, plan, lifecycle.Options{Lexicon: o.Lexicon})
	case wardenPlanner:
		part, err = warden.Part(o.Member, plan, warden.Options{Lexicon: o.Lexicon})
	default:
		if err := terraform.Check(plan); err != nil {
			return nil, fmt.Errorf("%w%s", err, plannerHint(plan))
		}
		part, err = terraform.Part(o.Member, plan, terraform.Options{Planner: o.Planner, Scope: o.Scope, NativeDigest: o.NativeDigest})
	}
	return []changeset.Part{part}, err
}

// plannerHint suggests a value for --planner if a plan looks like another planner's than Terraform's, the default.
func plannerHint(plan digest.Value) string {
	if plan.Kind() == digest.Array {
		plan = plan.At(0)
	}
	for _, format := range [][2]string{{"roots", setPlanner}, {"org", wardenPlanner}, {"env", lifecyclePlanner}} {
		if !plan.Get(format[0]).IsNull() {
			return "; or did you mean --planner " + format[1] + "?"
		}
	}
	return ""
}

func decodePlan(data []byte) (digest.Value, error) {
	plan, err := digest.Decode(data)
	switch {
	case err == nil:
		return plan, nil
	case bytes.HasPrefix(data, []byte("PK")):
		return plan, errors.New("this is a binary plan file; convert it with `terraform show -json FILE`")
	case bytes.HasPrefix(data, []byte(`{"@level"`)):
		return plan, fmt.Errorf("this is the log of `terraform plan -json`, %w", terraform.ErrNotPlan)
	}
	return plan, err
}

// ComposeOptions are those of `chant change-set compose`.
type ComposeOptions struct {
	Files []string `arg:"" optional:"" name:"part" help:"Files with a part or a list of parts; - is standard input. Without files, the document is empty."`
}

// Compose prints the document that joins parts.
func Compose(h *Host, o ComposeOptions) error {
	var parts []changeset.Part
	origin := map[string]string{} // the input file of each member
	for _, file := range o.Files {
		data, err := h.input(file)
		if err != nil {
			return err
		}
		some, err := changeset.ParseParts(data)
		if err != nil {
			return fmt.Errorf("%s: %w", shownName(file), err)
		}
		for i, p := range some {
			at := shownName(file)
			if len(some) > 1 {
				at += fmt.Sprintf(" (part %d)", i)
			}
			if first, twice := origin[p.Member.Member]; twice {
				return fmt.Errorf("the change set names member %s twice, in %s and in %s; remove one, or give it another --member", p.Member.Member, first, at)
			}
			origin[p.Member.Member] = at
		}
		parts = append(parts, some...)
	}
	doc, err := changeset.Compose(parts, "")
	if err != nil {
		return locate(err, parts, origin)
	}
	_, err = h.Stdout.Write(doc.JSON())
	return err
}

// locate prefixes an error of changeset.Compose with the name of a file, if that file's part is invalid by itself.
func locate(err error, parts []changeset.Part, origin map[string]string) error {
	for i, p := range parts {
		if _, err := changeset.Compose(parts[i:i+1], ""); err != nil {
			return fmt.Errorf("%s: %w", origin[p.Member.Member], err)
		}
	}
	return err
}

// VerifyOptions are those of `chant change-set verify`.
type VerifyOptions struct {
	File string `arg:"" name:"document" help:"Change-set document; - is standard input."`
}

type verified struct {
	Verified bool          `json:"verified"`
	Digest   digest.Digest `json:"digest"` // as the document says
}

// Verify recomputes the digest of a document. Exit code 1 when it is not the one
// the document names.
func Verify(h *Host, o VerifyOptions) error {
	data, err := h.input(o.File)
	if err != nil {
		return err
	}
	doc, err := changeset.Parse(data)
	if err != nil {
		return fmt.Errorf("%s: %w", shownName(o.File), err)
	}
	invalid := cmp.Or(doc.Check(), checkSummary(data, doc))
	out := verified{Verified: invalid == nil, Digest: doc.Digest}
	if err := h.out().json(out); err != nil || out.Verified {
		return err
	}
	return &ExitError{Code: Failed, Err: fmt.Errorf("%s: %w", shownName(o.File), invalid)}
}

// checkSummary compares the file's summary, which the digest excludes, with that of its entries.
func checkSummary(data []byte, doc *changeset.Document) error {
	file, fileErr := digest.Decode(data)
	computed, err := digest.Decode(doc.JSON())
	if err := cmp.Or(fileErr, err); err != nil {
		return err
	}
	written, want := file.Get("summary"), computed.Get("summary")
	for _, field := range []string{"members", "entries", "actions", "types", "byMember", "deletes", "replacements", "failed", "holes"} {
		if !written.IsAbsent() && !digest.Equal(written.Get(field), want.Get(field)) {
			return fmt.Errorf("summary.%s does not match the document's entries; compose it again from the plans", field)
		}
	}
	return nil
}

// DigestOptions are those of `chant change-set digest`.
type DigestOptions struct {
	Kind string `required:"" placeholder:"KIND" help:"Kind of subject, such as change-set or lifecycle-plan."`
	File string `arg:"" name:"subject" help:"JSON of the subject; - is standard input. Empty input is an absent subject."`
}

type digested struct {
	Kind   string        `json:"kind"`
	Digest digest.Digest `json:"digest"`
}

// Digest prints the digest of a subject.
func Digest(h *Host, o DigestOptions) error {
	data, err := h.input(o.File)
	if err != nil {
		return err
	}
	out := digested{Kind: o.Kind}
	if len(bytes.TrimSpace(data)) == 0 {
		out.Digest, err = digest.Of(o.Kind, digest.Value{})
	} else {
		out.Digest, err = digest.OfBytes(o.Kind, data)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", shownName(o.File), err)
	}
	return h.out().json(out)
}
