package auditing

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/redacting"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

func okay(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// leaky is a repository in which one value was approved, and one applied.
type leaky struct {
	remote            string
	approved, applied *changeset.Document
	files             []ledger.File
}

func newLeaky(t *testing.T, approved, applied string, waived ...terraform.Objection) leaky {
	t.Helper()
	const when = "2026-01-01T00:00:00.000Z"
	l, shown, number := leaky{remote: gittest.Bare(t)}, guards.Shown{Sources: map[string]string{"net": "code"}}, 1
	hash := ""
	if len(waived) > 0 {
		shown.Evidence = map[string]*terraform.Evidence{"net": {Objections: waived}}
		hash = shown.Hash()
	}
	write := func(branch string, files map[string][]byte) string {
		return gittest.Write(t, l.remote, gittest.Commit{Branch: branch, Files: files})
	}
	base := write("main", map[string][]byte{"chant.workspace.json": []byte(`{"name": "a", "schema": 1, "x-bot": {"envs": [{"name": "prod", "branch": "main"}]}}`)})
	commit, files := write("main", map[string][]byte{"main.tf": nil}), map[string][]byte{}
	plan := func(value string) *changeset.Document {
		d, err := digest.Of("terraform-plan", digest.StringOf(value))
		okay(t, err)
		doc, err := changeset.Compose([]changeset.Part{{
			Member: changeset.Member{Member: "net", Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &d},
			Entries: []changeset.Entry{{
				Member: "net", Lexicon: "terraform", Planner: "terraform", Address: "a.b", Type: "a", Action: changeset.Update,
				Attributes: []changeset.Attribute{{Path: "owner", Before: digest.StringOf("none"), After: digest.StringOf(value)}},
			}},
		}}, "")
		okay(t, err)
		l.files, _, err = guards.ApprovalFiles("", doc, shown)
		okay(t, err)
		for _, f := range l.files {
			files[f.Path] = f.Content
		}
		return doc
	}
	l.approved, l.applied = plan(approved), plan(applied)
	approval := gate.Record{
		Op: "pr-1", Gate: "pr-apply", Environment: "prod", PlanDigest: l.approved.Digest, ResolvedBy: "github:alice", Timestamp: when, Sources: shown.Hash(),
	}
	lines := approval.Line()
	for _, o := range waived {
		approval.Waives, approval.Note = o.ID("net"), "as agreed"
		lines = gate.AppendLine(lines, approval.Line())
	}
	files[gate.Path("", "pr-1")] = lines
	files[record.MergePath("", "prod", commit)] = record.Merge{
		Commit: commit, Base: base, PR: &number, Op: "pr-1", Gate: "pr-apply", Env: "prod", Digest: l.approved.Digest, Approved: &l.approved.Digest,
		Approval: record.Approval{Status: "approved"}, Sources: shown.Sources, Evidence: hash, Timestamp: when,
	}.JSON()
	files[record.AppliesPath("", "prod", commit)] = record.Apply{
		Env: "prod", Commit: commit, Base: base, Digest: l.applied.Digest, ApprovedBy: []string{"github:alice"}, Via: record.ViaMerges, Timestamp: when, Sources: shown.Hash(),
	}.JSON()
	write(ledger.Branch, files)
	return l
}

func (l leaky) clone(t *testing.T) (*repository.Client, *project.Declaration) {
	t.Helper()
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), l.remote, git.Auth{})
	okay(t, err)
	t.Cleanup(clone.Close)
	okay(t, clone.Fetch(t.Context()))
	client := &repository.Client{Clone: clone, Ledger: ledger.Open(clone, time.Now)}
	d, err := client.Declaration(t.Context(), client.BranchRef("main"))
	okay(t, err)
	return client, d
}

func (l leaky) redact(t *testing.T, values ...string) {
	t.Helper()
	client, d := l.clone(t)
	_, err := redacting.Run(t.Context(), redacting.Input{Client: client, Declaration: d, Values: values, By: "root", Reason: "leak"})
	okay(t, err)
}

func (l leaky) wantAudit(t *testing.T, redactions int, gap string) {
	t.Helper()
	client, d := l.clone(t)
	report, err := Run(t.Context(), client, d)
	okay(t, err)
	got := ""
	for _, g := range report.Gaps {
		got += g.Code
	}
	if got != gap || len(report.Redactions) != redactions {
		t.Errorf("gaps %+v and redactions %+v, want %q and %d", report.Gaps, report.Redactions, gap, redactions)
	}
}

func TestARedactedValueIsGoneAndStaysGone(t *testing.T) {
	t.Parallel()
	l := newLeaky(t, "carol and dave", "carol and dave")
	server, _ := l.clone(t)
	_, err := server.Ledger.Snapshot(t.Context())
	okay(t, err)
	l.redact(t, "carol")
	l.redact(t, "dave")
	l.wantAudit(t, 2, "")

	_, err = server.Ledger.Accept(t.Context())
	okay(t, err)
	_, err = server.Ledger.Update(t.Context(), "Again", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		side, err := guards.ApprovedSide(snap, "", l.approved.Digest, "")
		if side.Doc != nil {
			t.Error("a decision reads the redacted plan")
		}
		return l.files, err
	})
	okay(t, err)
	if objects := gittest.Run(t, server.Clone.Dir(), "cat-file", "--batch-all-objects", "--batch"); strings.Contains(objects, "carol") || strings.Contains(objects, "dave") {
		t.Error("the clone still has a value")
	}
	gittest.Run(t, server.Clone.Dir(), "fsck")
}

func TestAWaiverStillCountsAfterItsMessageIsRedacted(t *testing.T) {
	t.Parallel()
	l := newLeaky(t, "carol", "carol", terraform.Objection{Rule: "owners", Message: "carol may not own it", Count: 1})
	l.wantAudit(t, 0, "")
	l.redact(t, "carol")
	l.wantAudit(t, 1, "")
}

func TestARedactionHidesNoUnapprovedApply(t *testing.T) {
	t.Parallel()
	l := newLeaky(t, "carol", "mallory")
	l.redact(t, "carol", "mallory")
	l.wantAudit(t, 1, codeUncovered)

	// An ordinary push makes the applied plan look like the approved one, and calls that a redaction.
	l = newLeaky(t, "carol", "mallory")
	path, forged := record.DocumentPath("", l.applied.Digest), ledger.Wrap([]byte(strings.ReplaceAll(string(l.applied.JSON()), "mallory", "carol")))
	claim, err := json.Marshal(redacting.Record{Version: 1, Number: 1, Plans: map[string]string{path: fmt.Sprintf("%x", sha256.Sum256(forged))}})
	okay(t, err)
	gittest.Write(t, l.remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{path: forged, "_redactions/1.json": claim}})
	l.wantAudit(t, 1, codeMissing)
}
