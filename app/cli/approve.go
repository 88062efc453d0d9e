package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// ActOptions are what approving and revoking have in common.
type ActOptions struct {
	Op       string `arg:"" optional:"" help:"Op of the gate, such as pr-12 or green-1a2b3c4d5e6f."`
	Gate     string `arg:"" optional:"" help:"Gate, such as pr-apply."`
	Project  string `name:"member" placeholder:"MEMBER" help:"Workspace member of the op. Default: taken from the op's name."`
	Approver string `placeholder:"WHO" help:"Your account, such as github:alice. Default: the job's actor, or else USER."`
	Actor    string `placeholder:"WHO" help:"Alias of --approver, which takes precedence."`
	URL      string `name:"url" placeholder:"URL" help:"Link to store in the ledger. Default: the job's pull request."`
	Note     string `aliases:"reason" placeholder:"TEXT" help:"Text to store in the ledger. A hotfix needs one; --reason is the same flag."`
}

// act returns the fields that an approval and a revocation have in common, such as the gate and who acts.
func (proc process) act(o ActOptions, env, forge string) (gate.Act, error) {
	if o.Op == "" || o.Gate == "" {
		return gate.Act{}, errors.New("name the op and the gate, such as pr-12 pr-apply; the note of the plan has both")
	}
	a := gate.Act{Op: o.Op, Gate: o.Gate, Env: env, Note: o.Note, URL: o.URL, Origin: "cli"}
	j, err := proc.job(forge)
	if err != nil {
		return a, err
	}
	a.By, err = proc.account(j, cmp.Or(o.Approver, o.Actor))
	if err != nil {
		return a, err
	}
	if a.URL == "" {
		a.URL = j.pullURL
	}
	return a, nil
}

// account checks the value of --approver, or returns its default.
func (proc process) account(j job, flag string) (string, error) {
	switch {
	case flag == "":
		return proc.person(j)
	case strings.ContainsAny(flag, "<>"):
		return "", fmt.Errorf("--approver: %q is not an account; replace <you> with yours, such as github:alice", flag)
	case strings.TrimSpace(flag[strings.LastIndex(flag, ":")+1:]) == "":
		return "", fmt.Errorf("--approver: %q has no login; name your account, such as github:alice", flag)
	}
	return flag, nil
}

// person returns the account that acts if no flag names one: the CI job's actor, or else the user's login. Without either
// it fails, because nobody could tell later whose approval opened the gate. Git's user.name is not used, because anybody
// can set it to any name.
func (proc process) person(j job) (string, error) {
	if j.actor != "" {
		return j.repo.Instance.Principal(j.actor), nil
	}
	for _, name := range []string{"GITLAB_USER_LOGIN", "USER"} {
		if who := proc.env(name); who != "" {
			return who, nil
		}
	}
	return "", errors.New("cannot determine your account: pass --approver, such as github:alice, or set GITHUB_ACTOR")
}

// projectOfOp returns the workspace project of an op, the first argument of chant approve, such as pr-12. That is the
// project that --member names, or else the one whose name ends the op.
func projectOfOp(d *project.Declaration, op, flag string) (string, error) {
	for _, m := range d.ListedProjects {
		if m.Kind != "chant" || m.Dir == "." {
			continue
		}
		if m.Name == flag || flag == "" && ends(op, m.Name) {
			return m.Name, nil
		}
	}
	if flag != "" {
		return "", Misuse("--member %s is not declared in %s", flag, d.File)
	}
	return "", nil
}

func ends(op, member string) bool {
	if _, m, ok := project.PullOf(op); ok {
		return m == member
	}
	return strings.HasPrefix(op, "green-") && strings.HasSuffix(op, "-"+member)
}

// ApproveOptions are those of `chant approve`.
type ApproveOptions struct {
	ActOptions

	Env             string   `placeholder:"ENV" help:"Environment of the gate. Default: that of the waiting plan, or the only one with this gate."`
	Forge           string   `placeholder:"FORGE" help:"Check the approver with this forge now: github, gitlab or forgejo. If omitted, the approver is checked when the gate is evaluated."`
	Plan            string   `placeholder:"DIGEST" help:"Full digest of the plan to approve. Default: the plan that waits at the gate."`
	From            string   `placeholder:"DIR" default:".chant/pr" help:"Report directory of the plan, such as the plan job's artifact. Not needed if an apply waits at the gate."`
	Head            string   `placeholder:"SHA" help:"Head of the pull request that was planned, as the plan printed it. Needed without a report, unless --forge finds it in the note."`
	Base            string   `placeholder:"SHA" help:"Commit of the base branch that --head was planned on. Default: their merge base."`
	Sources         string   `placeholder:"HASH" help:"Hash of the plan's code, modules and providers, as the plan printed it. Default: that of the report, the waiting gate or the note."`
	Sign            SignFlag `help:"Sign with an SSH key: --sign KEYFILE, or by default git's SSH signing key or a listed key in your agent."`
	Role            []string `placeholder:"ROLE" help:"Role the approver claims. May be repeated."`
	Agent           bool     `help:"The approver is an agent; such an approval is recorded and opens no gate."`
	AllowSameOrigin bool     `help:"Allow an approval over the same agent channel as the run, and mark it in the ledger."`
}

func (o ApproveOptions) checkCommits() error {
	switch _, _, ofPull := project.PullOf(o.Op); {
	case o.Head+o.Base == "":
	case !ofPull:
		return Misuse("--head and --base name the commits of a pull request's plan; leave them out for %s", o.Op)
	case !git.IsCommitID(o.Head) || o.Base != "" && !git.IsCommitID(o.Base):
		return Misuse("--head, and --base with it, take full commit IDs; copy them from the line that the plan printed")
	}
	return nil
}

// Approve appends an approval of exactly one plan to the ledger.
func Approve(ctx context.Context, h *Host, o ApproveOptions) error { return h.resolve(ctx, o, "") }

// WaiveOptions are those of `chant waive`.
type WaiveOptions struct {
	Finding  string         `arg:"" help:"ID of the finding, as the plan printed it."`
	Approval ApproveOptions `embed:""`
}

// Waive appends a waiver of one finding in exactly one plan to the ledger.
func Waive(ctx context.Context, h *Host, o WaiveOptions) error {
	if !command.IsFinding(o.Finding) {
		return Misuse("%q is not the ID of a finding; copy it from the plan's note or report", o.Finding)
	}
	return h.resolve(ctx, o.Approval, o.Finding)
}

func (h *Host) resolve(ctx context.Context, o ApproveOptions, finding string) error {
	if err := checkForge(o.Forge); err != nil {
		return err
	}
	act, err := h.process().act(o.ActOptions, o.Env, o.Forge)
	if err != nil {
		return err
	}
	in := approving.HandApproval{Approval: gate.Approval{
		Act: act, Agent: o.Agent, Roles: o.Role, AllowSameOrigin: o.AllowSameOrigin, Head: o.Head, Base: o.Base, Sources: o.Sources, Waives: finding,
	}, ReportNamed: o.From != ".chant/pr"}
	if err := o.checkCommits(); err != nil {
		return err
	}
	if hash, err := digest.Parse(o.Sources); err == nil {
		in.Approval.Sources = hash.String()
	} else if o.Sources != "" {
		return Misuse("--sources %q is not a full hash; copy it from the line that the plan printed", o.Sources)
	}
	if o.Sign.Set {
		in.Sign = guards.SSHKeygen{Key: o.Sign.Key, Dir: h.Dir, Environ: h.Environ, Prompts: h.Stderr}.Sign
	}
	if o.Plan != "" {
		in.Approval.Digest, err = digest.Parse(o.Plan)
		if err != nil {
			return fmt.Errorf("--plan %q is not a full digest: want jcs1-sha256: and 64 hex digits, as the plan's note gives it", o.Plan)
		}
	}
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	in.Client = c.client
	in.Declaration, err = c.atBase(ctx)
	if err != nil {
		return err
	}
	if o.Sign.Set || in.Declaration.Identity != nil { // the signers may have changed since the last fetch
		for _, e := range in.Declaration.Envs("") {
			_ = c.client.FetchBranch(ctx, cmp.Or(e.Branch, "main")) // the gate verifies the signature again
		}
		in.Declaration, err = c.atBase(ctx)
		if err != nil {
			return err
		}
	}
	in.Project, err = projectOfOp(in.Declaration, act.Op, o.Project)
	if err != nil {
		return err
	}
	in.Document, in.Shown, err = h.process().shown(o.From)
	if err != nil {
		h.out().warnf("cannot store the plan with the approval: %v", err)
	}
	done, err := approving.Approve(ctx, h.newStage(), in)
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok {
		return &ExitError{Code: Failed, Err: refusal} // a refused approval exits with 1, not 3
	}
	if err != nil {
		return err
	}
	h.out().sayRecorded(done, finding)
	if o.Sign.Set {
		h.out().sayf("signed with %s", guards.VerifySignature(done.Line, in.Project))
	}
	h.out().sayCount(ctx, in, done)
	if nothing := note.CoversNothing(done.Holes, done.Members); nothing != "" {
		h.out().sayf("%s", strings.TrimSpace(nothing))
	}
	switch {
	case done.WithDocument || done.Unseen || !documented(act.Op, act.Gate):
	case done.Withheld:
		h.out().warnf("the plan shows what looks like a secret, so it is not stored and the approval counts at this gate only; mark the value sensitive")
	case done.Line.Head != "":
		h.out().sayf("it is for commit %s, and counts if the record job's plan of that commit has this digest", project.Short(done.Line.Head))
		if done.Line.HeadOnly() {
			h.out().sayf("without --sources it does not cover a module or provider that is not pinned; the line that the plan printed has it")
		}
	case done.Line.Sources != "":
	default:
		h.out().warnf("%s has no change set for this plan, so the approval covers only an identical plan; pass the plan's report with --from", o.From)
	}
	if done.Next != "" {
		h.out().sayf("a newer commit waits, and the next apply may still do so. %s", done.Next)
	}
	h.pushed(done.Written, c)
	return nil
}

// sayRecorded prints what was written: an approval, or the waiver of a finding.
func (term printer) sayRecorded(done approving.HandApproved, finding string) {
	line := done.Line
	what := fmt.Sprintf("%s at %s %s in %s by %s", line.PlanDigest, line.Op, line.Gate, line.Environment, line.ResolvedBy)
	switch {
	case done.Unseen:
		term.sayf("recorded in advance: %s", what)
		term.warnf("no plan with this digest has waited at that gate; this counts only if the next run has exactly this digest")
	case finding != "":
		term.sayf("waived %s of %s", finding, what)
	default:
		term.sayf("approved %s", what)
	}
}

// sayCount prints how many approvals the gate now has, or that a server will not count this one.
func (term printer) sayCount(ctx context.Context, in approving.HandApproval, done approving.HandApproved) {
	env := done.Line.Environment
	rules, rulesErr := approving.LastCentralRules(ctx, in.Client, in.Project, env)
	role, roleErr := repository.ServerRole(ctx, in.Client, env)
	served := role != custody.None && project.OfChange(done.Line.Op)
	switch err := errors.Join(rulesErr, roleErr); {
	case err != nil:
		term.warnf("cannot read whether a server decides in %s: %v", env, err)
	case len(rules) > 0 && in.Sign != nil:
		term.sayf("%s last applied under the server's rule %s, so this counts only if the server lists that key; the note says whether it does", env, rules[0].Name)
	case slices.ContainsFunc(rules, func(r project.CentralRule) bool { return r.RequireSignatures }):
		term.warnf("%s last applied under a rule of the server that requires signatures, so this does not count while that rule holds; add --sign", env)
	case len(rules) > 0:
		term.warnf("%s last applied under the server's rule %s, so this does not count while that rule holds; comment the note's line instead", env, rules[0].Name)
	case served && in.Sign == nil:
		term.warnf("the server will not count this in %s, because it cannot tell who ran the command; post the line as a comment on a pull request, or add --sign", env)
	case served && done.Unlisted != "":
		term.warnf("the server will not count this in %s: %s", env, done.Unlisted)
	case strings.HasPrefix(done.Line.Op, "green-") && done.Approvers > 0 && done.Approvers < done.Quorum:
		term.sayf("%d of %d approvals at this gate; approvals of earlier plans that cover this one count too", done.Approvers, done.Quorum)
	case done.Approvers > 0:
		term.sayf("%d of %d approvals", done.Approvers, done.Quorum)
	}
}

// pushed tells the user if a write to the ledger did not reach a remote.
func (h *Host) pushed(w ledger.Written, c *checkout) {
	switch {
	case w.Warning != "":
		h.out().warnf("%s", w.Warning)
	case c.client.Clone.Remote() == "":
		h.out().progress("local only: the checkout has no remote")
	}
}

// shown reads a report directory's change set, and the further details that the approver saw. It returns a nil document
// if the directory has no change set.
func (proc process) shown(dir string) (*changeset.Document, guards.Shown, error) {
	var shown guards.Shown
	text, err := os.ReadFile(filepath.Join(proc.path(dir), changeSet))
	if errors.Is(err, os.ErrNotExist) {
		return nil, shown, nil
	}
	if err != nil {
		return nil, shown, err
	}
	doc, err := changeset.Parse(text)
	if err != nil {
		return nil, shown, fmt.Errorf("%s: %w", changeSet, err)
	}
	text, err = os.ReadFile(filepath.Join(proc.path(dir), shownFile))
	if err != nil {
		return nil, shown, err
	}
	if err := json.Unmarshal(text, &shown); err != nil {
		return nil, shown, fmt.Errorf("%s: %w", shownFile, err)
	}
	return doc, shown, nil
}
