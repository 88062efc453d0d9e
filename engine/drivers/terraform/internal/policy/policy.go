// Package policy checks a plan with conftest or a shell command, in a sandbox without credentials.
package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

var shellNotFound = regexp.MustCompile(`(?m)^\S+: (?:line )?\d+: \S+: (?:command )?not found$`)

// Checker runs the policies of one target.
type Checker struct {
	Config  *sandbox.Config
	Target  engine.Target
	Secrets *sandbox.SecretSet
}

func (ch Checker) checkText(text string) string {
	return strings.ToValidUTF8(strings.TrimSpace(ch.Secrets.Mask(text)), "")
}

// runCheck runs one policy. It uses a new directory, because the root's code could write to the plan's.
func (ch Checker) runCheck(ctx context.Context, c engine.Check, plan []byte) ([]plans.Finding, error) {
	if c.Err != nil {
		return nil, c.Err
	}
	temp, err := exec.NewTempDir(ch.Config.TempDir, "check")
	if err != nil {
		return nil, err
	}
	defer temp.Remove()
	home := temp.Path
	file := filepath.Join(home, "plan.json")
	if err := os.WriteFile(file, plan, 0o600); err != nil {
		return nil, err
	}
	run := func(script string, args ...string) (exec.Result, error) {
		return ch.checkProcess(ctx, c, file, slices.Concat([]string{"/bin/sh", "-ec", script, "sh"}, args))
	}
	if c.Check.Command == "" {
		return RunConftest(c.Check, run)
	}
	res, err := run(c.Check.Command)
	f := plans.Finding{Level: plans.Passed, Output: strings.ReplaceAll(string(res.Stdout), home+"/", "")}
	if res.ExitCode != 0 {
		f.Level = plans.Denied
		f.Message = fmt.Sprint("its command exited with ", res.ExitCode)
		f.Output += string(res.Stderr)
	}
	return []plans.Finding{f}, err
}

// checkProcess runs a check with its own files and the plan, and without credentials.
func (ch Checker) checkProcess(ctx context.Context, c engine.Check, file string, args []string) (res exec.Result, err error) {
	cfg := ch.Config
	home := filepath.Dir(file)
	private, err := os.OpenRoot(home)
	if err != nil {
		return res, err
	}
	defer func() { _ = private.Close() }()
	pairs := exec.BaseEnv(home, home, "PLAN_JSON="+file, "SHOWFILE="+file, "CHANT_ROOT="+ch.Target.Root.Name, "NO_COLOR=1")
	env := sandbox.NewEnvironment(cfg, ch.Target, private, pairs)
	defer env.Files.Remove()
	if cfg.PolicyNetwork {
		if err := env.Add(exec.NetworkEnv(cfg.Env)); err != nil {
			return res, err
		}
	}
	cmd, err := env.Files.Wrap(exec.Cmd{Args: args, Dir: c.Dir, Env: env.Pairs, Grace: time.Second}, exec.View{
		ReadOnly: append(env.Readable, c.Dir), ReadWrite: []string{home}, Limits: cfg.Limits, NoNetwork: !cfg.PolicyNetwork,
	})
	if err != nil {
		return res, err
	}
	err = cfg.Pool.Do(ctx, func() error {
		ctx, cancel := context.WithTimeoutCause(ctx, c.Check.Timeout, fmt.Errorf(`it did not end within its timeout of %s; raise the policy's "timeout"`, c.Check.Timeout))
		defer cancel()
		res, err = exec.Run(ctx, cmd)
		return cmp.Or(context.Cause(ctx), err)
	})
	const cannotRun, notFound = 126, 127 // as the shell reports them; higher codes are signals
	said := strings.TrimSpace(string(res.Stderr))
	fromLauncher := strings.HasPrefix(said, "bwrap:") || strings.HasPrefix(said, "sh: ")
	switch {
	case err != nil:
	case res.ExitCode == notFound || shellNotFound.MatchString(said): // a pipe or a negation hides the code
		err = errors.New(said + `; install the program on chant's PATH, or list a script in the policy's "files"`)
	case res.ExitCode >= cannotRun, res.ExitCode != 0 && fromLauncher:
		err = fmt.Errorf("exit code %d: %s", res.ExitCode, said)
	}
	return res, err
}

// Run adds the findings of the target's policies to a plan. A policy that cannot run fails the plan.
func (ch Checker) Run(ctx context.Context, p *engine.Planned, plan digest.Value, sink engine.Sink) error {
	if len(ch.Target.Checks) == 0 || p.NoChanges {
		return nil
	}
	planText := sync.OnceValues(plan.MarshalJSON)
	for _, c := range ch.Target.Checks {
		input := planText
		if c.Check.ChangeSet {
			input = p.Part.MarshalJSON
		}
		text, err := input()
		if err != nil {
			return err
		}
		findings, err := ch.runCheck(ctx, c, text)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && c.Check.WarnOnly:
			findings = []plans.Finding{{Level: plans.Warned, Message: "It could not run. Once it is enforced, that fails the plan.", Output: err.Error()}}
		case err != nil && !c.Replaced:
			return engine.Tell(fmt.Errorf("policy %s could not check root %s: %s", c.Name, ch.Target.Root.Name, ch.checkText(err.Error())))
		case err != nil:
			findings = []plans.Finding{{Level: plans.Warned, Message: "It could not run, and this pull request changes it. The apply is checked again.", Output: err.Error()}}
		}
		for _, f := range findings {
			if c.Check.WarnOnly && f.Level == plans.Denied {
				f.Level = plans.Warned
				f.Message = "Once it is enforced, it denies this plan: " + f.Message
			}
			ch.Secrets.Log(sink, strings.TrimSpace(fmt.Sprintf("policy %s: %s %s\n%s", c.Name, f.Level, f.Message, f.Output)))
			f.Policy = c.Name
			f.Message = ch.checkText(f.Message)
			f.Output = ch.checkText(f.Output)
			if !slices.Contains(p.Details.Findings, f) {
				p.Details.Findings = append(p.Details.Findings, f)
			}
			o := plans.Objection{Rule: c.Name, Message: f.Message, Owners: c.Approvers, Count: c.MinApprovals}
			if f.Level != plans.Denied {
				continue
			}
			p.Evidence = cmp.Or(p.Evidence, &plans.Evidence{})
			if !slices.ContainsFunc(p.Evidence.Objections, o.Equal) {
				p.Evidence.Objections = append(p.Evidence.Objections, o)
			}
		}
	}
	return nil
}
