package cli

import (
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
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// DeployOptions are the options of the commands that deploy components without a pull request.
type DeployOptions struct {
	Env     string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared, else local."`
	Project string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge   string `placeholder:"FORGE" help:"Forge to read the authors and the approvers' permissions from: github, gitlab or forgejo."`
	JSON    bool   `name:"json" help:"Print the result as one line of JSON."`

	FollowOptions

	Run RunOptions `embed:""`
}

// deployment is a deploying.Deployment in a checkout. Call remove when it is over.
type deployment struct {
	*deploying.Deployment

	checkout *checkout
	commit   string
	env      string
	remove   func()
}

// openDeployment prepares the deployment of a commit, under the gates that the base branch declares. what identifies the
// run in the reports that are sent to a server.
func (h *Host) openDeployment(ctx context.Context, o DeployOptions, rev string, what reports.Run) (*deployment, error) {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return nil, err
	}
	commit, err := c.resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	t, err := h.deployTarget(ctx, c, o, commit)
	if err != nil {
		return nil, err
	}
	binds, err := c.atBase(ctx)
	if err != nil {
		return nil, err
	}
	st, _, err := h.stage(ctx, c, o.Run, t.env)
	if err != nil {
		return nil, err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return nil, err
	}
	what.Repo, what.Env, what.Commit = c.name(), t.env, commit
	f := h.follow(ctx, o.FollowOptions, what)
	in := deploying.DeployInput{
		Client: c.client, Commit: commit, Project: t.projectName, Env: t.env, Binds: binds, Dir: dir, Progress: h.out().progress, Follow: f.deployed,
	}
	if what.Stage == runStage {
		in.Op = what.Op
	}
	if o.ProgressJSON {
		in.Progress = h.out().onlyWarnings
	} else {
		in.Show = func(doc *changeset.Document) {
			for _, line := range changeLines(doc, t.env) {
				h.out().progress(line)
			}
		}
	}
	d := &deployment{checkout: c, commit: commit, env: t.env, remove: func() { f.wait(); remove() }}
	d.Deployment, err = deploying.OpenDeployment(ctx, st, in)
	if err != nil {
		d.remove()
		return nil, err
	}
	deploying.FollowRules(d.Deployment, c.trustedBranch(ctx))
	return d, nil
}

// deployTarget finds env and member from the options and the commit's declaration.
func (h *Host) deployTarget(ctx context.Context, c *checkout, o DeployOptions, commit string) (target, error) {
	t := target{env: o.Env}
	var err error
	t.declaration, err = c.client.Declaration(ctx, commit)
	if err != nil {
		return t, err
	}
	t.projectName, err = c.projectName(t.declaration, o.Project)
	if err != nil {
		return t, err
	}
	return t, t.pickEnv()
}

// warn prints the warnings that a user should see before components run.
func (d *deployment) warn(h *Host) {
	if d.AppliesOnMerge() {
		h.out().warnf("merges also apply to %s automatically; this run is not added to their record", d.env)
	}
}

// deployResult is the JSON result of a deployment.
type deployResult struct {
	Release          *releaseResult                     `json:"release,omitempty"`
	Plan             fanout.Plan                        `json:"plan"`
	Status           fanout.Status                      `json:"status"`
	Results          []executor.ComponentResult         `json:"results"`
	Completed        []string                           `json:"completed"`
	Failed           []string                           `json:"failed"`
	Blocked          []fanout.Skip                      `json:"blocked"`
	ComponentOutputs map[string]map[string]digest.Value `json:"componentOutputs,omitzero"` // no secrets; unset for a promote
	Gate             *waitingAt                         `json:"gate,omitempty"`
	Waves            []fanout.Wave                      `json:"waves,omitempty"`
	Groups           []report.Group                     `json:"groups,omitempty"`
	Fallbacks        []report.Fallback                  `json:"fallbacks,omitempty"`
}

// waitingAt is a closed gate, with the command that approves it.
type waitingAt struct {
	guards.GateAnswer

	Approve string `json:"approve"` // "" if no approval can open the gate
}

// ended is the result of a finished deployment.
type ended struct {
	options DeployOptions
	run     *fanout.Run
	out     executor.Rollout
	from    string // directory of the plans that wait for approval
	// plans has, by digest, the directory of each plan that waits at a component's gate.
	plans   map[string]string
	release *releaseResult // nil unless the command is promote
	waits   []waitingAt    // closed gates of the whole run, of rounds and of waves
	left    []string       // components not started because an earlier one failed
	failure error
	what    string // names the run in messages
}

// finishDeploy prints the result of a deployment, and turns it into an exit code.
func (h *Host) finishDeploy(e ended) error {
	if e.failure != nil {
		e.out.Status = fanout.Fail
	}
	waiting := gatesOf(e)
	h.sayEnd(e, waiting)
	if e.options.JSON {
		result := deployResult{
			Release: e.release, Plan: e.run.Plan, Status: e.out.Status, Results: append([]executor.ComponentResult{}, e.out.Results...),
			Completed: e.run.Of(fanout.OK), Failed: e.run.Of(fanout.Fail), Blocked: e.run.Blocked(),
			Waves: e.run.Waves(), Groups: e.out.Groups, Fallbacks: e.out.Fallbacks,
		}
		if e.release == nil {
			result.ComponentOutputs = e.run.Outputs()
		}
		if len(waiting) > 0 {
			result.Gate = &waiting[0]
		}
		if err := h.out().compact(result); err != nil {
			return errors.Join(e.failure, err)
		}
	}
	switch {
	case e.failure != nil:
		return e.failure
	case e.out.Status == fanout.Fail && !slices.ContainsFunc(e.out.Results, func(r executor.ComponentResult) bool { return r.Status == fanout.Fail && !r.Moved }):
		h.out().progress("a target changed after it was planned; run the same command again for a new plan")
		return &ExitError{Code: Refused}
	case e.out.Status == fanout.Fail:
		h.out().progress(toGoOn(approvable(waiting), sameCommand))
		return &ExitError{Code: Failed}
	case e.out.Status == fanout.Gated:
		if e.release == nil { // not for a promote, which may have finished its wave with later gates still closed
			h.out().progress("to resume, get the missing approvals and run the same command again")
		}
		return &ExitError{Code: Refused}
	}
	return nil
}

const sameCommand = "run the same command again"

// toGoOn returns the advice for resuming a run in which something failed. gates also wait for an approval, and their
// approve commands have been printed already.
func toGoOn(gates []string, again string) string {
	if len(gates) == 0 {
		return "to resume, fix the failure and " + again
	}
	return "to resume, fix the failure, get " + strings.Join(gates, ", ") + " approved with the line shown, and " + again
}

// approvable returns the names of the waiting gates that an approval can open.
func approvable(waiting []waitingAt) []string {
	var gates []string
	for _, w := range waiting {
		if w.Approve != "" {
			gates = append(gates, w.Op+" "+w.Gate)
		}
	}
	return gates
}

// refusedIsFailed gives a refusal the exit code of a failure, so that code 3 only ever means a waiting gate.
func refusedIsFailed(err error) error {
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok {
		return &ExitError{Code: Failed, Err: refusal}
	}
	return err
}

// compact writes a result as one line of JSON.
func (term printer) compact(v any) error {
	enc := json.NewEncoder(*term.stdout)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

// gatesOf returns the closed gates of a deployment: first those of the whole run or its wave, then those of components.
func gatesOf(e ended) []waitingAt {
	waiting := slices.Clone(e.waits)
	at := func(g *guards.GateAnswer, from string) {
		if g != nil {
			waiting = append(waiting, waitingAt{GateAnswer: *g, Approve: approveLine(*g, from)})
		}
	}
	if e.out.Waiting != nil {
		at(e.out.Gate, e.from)
	} else {
		at(e.out.Gate, "")
	}
	for _, r := range e.out.Results {
		if r.Gate != nil {
			at(r.Gate, e.plans[r.Gate.Digest.String()])
		}
	}
	return waiting
}

// approveLine returns the command that approves a deployment's gate, or "" if no approval can open it. from is the
// directory with the plans to approve, or "" if the digest alone is enough.
func approveLine(g guards.GateAnswer, from string) string {
	if g.Shut {
		return ""
	}
	return guards.Offer(g, from).Command()
}

// changeLine completes the approve command of a green commit's gate with the directory of its plans, and the signing
// flags.
func changeLine(line report.Line, from, signFlags string) report.Line {
	line.From, line.Sign = from, signFlags != ""
	return line
}

// keepWaiting writes the plans of a wave or round that waits for approval to dir, where an approver can read them and
// pass them to --from.
func (proc process) keepWaiting(dir string, doc *changeset.Document, what guards.Shown) error {
	shown, err := json.MarshalIndent(what, "", "  ")
	if err != nil {
		return fmt.Errorf("writing what waits: %w", err)
	}
	dir = proc.path(dir)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // an artifact's directory
		return fmt.Errorf("creating the report directory: %w", err)
	}
	for name, content := range map[string][]byte{changeSet: doc.JSON(), shownFile: append(shown, '\n')} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil { //nolint:gosec // an artifact
			return fmt.Errorf("writing what waits: %w", err)
		}
	}
	return nil
}

// documented reports whether a gate approves plans that are written to a report directory. For any other gate, the digest
// alone is enough.
func documented(op, gate string) bool {
	return project.OfChange(op) || op == deploying.FanOutOp && applygates.KindOf(gate, "") == applygates.Wave
}
