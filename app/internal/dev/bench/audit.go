package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	osexec "os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/hiddeco/sshsig"
	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// audits times chant audit over short and long histories of signed, applied pull requests.
func audits(ctx context.Context, b *bench) error {
	sizes := []int{b.of(10_000, 500), b.of(1_000, 50)}
	take := make([]sample, len(sizes))
	for i, n := range sizes {
		dir, err := auditedRepository(ctx, b, n)
		if err != nil {
			return err
		}
		take[i] = func() (float64, error) {
			cmd := osexec.CommandContext(ctx, b.chant, "audit")
			cmd.Dir = dir
			begin := time.Now()
			out, err := cmd.CombinedOutput()
			took := time.Since(begin).Seconds()
			if signed := bytes.Count(out, []byte("signed with")); err != nil || signed != n {
				return 0, fmt.Errorf("%d of %d signatures verified (%w): %.500s", signed, n, err, out)
			}
			return took * 1e3 / float64(n), nil
		}
	}
	taken, err := inTurn(b.of(5, 1), take...)
	if err != nil {
		return err
	}
	b.atMost(fmt.Sprintf("time an apply of %d, of %d", sizes[0], sizes[1]), over(taken[0], taken[1]), 1.3, ratio)
	b.note(fmt.Sprintf("time an apply of %d", sizes[0]), taken[0], " ms")
	return nil
}

// auditedRepository returns a repository with n applies.
func auditedRepository(ctx context.Context, b *bench, n int) (string, error) {
	dir, err := b.tempDir("audit")
	if err != nil {
		return "", err
	}
	signer, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		return "", err
	}
	history := importCommit("main",
		ledger.File{Path: project.SignersFile, Content: append([]byte("github:alice "), ssh.MarshalAuthorizedKey(signer.PublicKey())...)},
		ledger.File{Path: "chant.workspace.json", Content: []byte(`{"name": "audit", "schema": 1, "minReader": "0.108.0",
			"identity": {"gates": {"pr-apply": {}}}, "x-bot": {"envs": [{"name": "prod", "branch": "main"}]}}`)})
	var stream strings.Builder
	for i := range n {
		stream.WriteString(importCommit("main", ledger.File{Path: "main.tf", Content: []byte("# " + strconv.Itoa(i))}))
	}
	list, err := shellIn(ctx, dir, "git init -q -b main && git fast-import --quiet && git rev-list --reverse main", history+stream.String())
	if err != nil {
		return "", err
	}
	var files []ledger.File
	for i, commits := 1, strings.Fields(list); i <= n; i++ {
		more, err := appliedPull(signer, i, commits[i-1], commits[i])
		if err != nil {
			return "", err
		}
		files = append(files, more...)
	}
	_, err = shellIn(ctx, dir, "git fast-import --quiet", importCommit(ledger.Branch, files...))
	return dir, err
}

func shellIn(ctx context.Context, dir, script, stdin string) (string, error) {
	cmd := osexec.CommandContext(ctx, "sh", "-c", script)
	cmd.Dir, cmd.Stdin = dir, strings.NewReader(stdin)
	out, err := cmd.Output()
	return string(out), err
}

func importCommit(branch string, files ...ledger.File) string {
	var s strings.Builder
	fmt.Fprintf(&s, "commit refs/heads/%s\ncommitter bench <bench@example.com> 0 +0000\ndata 0\n", branch)
	for _, f := range files {
		fmt.Fprintf(&s, "M 644 inline %s\ndata %d\n%s\n", f.Path, len(f.Content), f.Content)
	}
	return s.String()
}

// appliedPull returns the ledger's files for one pull request.
func appliedPull(signer ssh.Signer, number int, base, commit string) ([]ledger.File, error) {
	const when, who = "2026-01-01T00:00:00.000Z", "github:alice"
	plan, err := digest.Of("terraform-plan", digest.StringOf(commit))
	if err != nil {
		return nil, err
	}
	doc, err := changeset.Compose([]changeset.Part{{
		Member:  changeset.Member{Member: "net", Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &plan},
		Entries: []changeset.Entry{{Member: "net", Lexicon: "terraform", Planner: "terraform", Address: "aws_vpc.main", Type: "aws_vpc", Action: changeset.Update}},
	}}, "")
	if err != nil {
		return nil, err
	}
	shown := guards.Shown{Sources: map[string]string{"net": commit}}
	files, sources, err := guards.ApprovalFiles("", doc, shown)
	if err != nil {
		return nil, err
	}
	approval := gate.Record{Op: project.OpPull(number, ""), Gate: "pr-apply", Environment: "prod", PlanDigest: doc.Digest, ResolvedBy: who, Timestamp: when, Sources: sources}
	payload, err := approval.Payload("")
	if err != nil {
		return nil, err
	}
	signature, err := sshsig.Sign(bytes.NewReader(payload), signer, sshsig.HashSHA512, gate.Namespace)
	if err != nil {
		return nil, err
	}
	return append(files,
		ledger.File{Path: gate.Path("", approval.Op), Content: approval.WithSignature("", string(sshsig.Armor(signature))).Line()},
		ledger.File{Path: record.MergePath("", "prod", commit), Content: record.Merge{
			Commit: commit, Base: base, PR: &number, Op: approval.Op, Gate: "pr-apply", Env: "prod", Digest: doc.Digest, Approved: &doc.Digest,
			Approval: record.Approval{Status: "approved"}, Sources: shown.Sources, Timestamp: when,
		}.JSON()},
		ledger.File{Path: record.AppliesPath("", "prod", commit), Content: record.Apply{
			Env: "prod", Commit: commit, Base: base, Digest: doc.Digest, ApprovedBy: []string{who}, Via: record.ViaMerges, Timestamp: when, Sources: sources,
		}.JSON()},
	), nil
}
