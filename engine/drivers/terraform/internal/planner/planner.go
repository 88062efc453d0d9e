// Package planner runs terraform plan in an initialised directory, and returns the saved plan with its JSON.
package planner

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/remotestate"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Planner runs terraform plan in an initialised directory.
type Planner struct {
	TF        *sandbox.Runner
	Providers *installer.Installer
	Backend   *backends.Backend
	Remotes   *remotestate.Reader
}

// Plan is a saved plan and its JSON form.
type Plan struct {
	File, Hash string
	NoChanges  bool // exit code 0 under -detailed-exitcode
	JSON       digest.Value
	// Schemas is absent unless the plan's evidence needs it.
	Schemas digest.Value
	Secrets []secrets.Secret // of the plan, and of the remote states that it reads
	failure string           // unmasked errors of a plan through proxies
	Proxies sandbox.Proxies
	// ReadAt is when the plan's refresh began, and Drift is the hash of what it found. Both need Target.Reuse.
	ReadAt      time.Time
	Drift       string
	Unrefreshed bool
}

// PlanFully plans with a refresh, and saves the plan under a name in the run directory. If it fails with
// proxies, which may lack a resource type, it plans again without them.
func (p *Planner) PlanFully(ctx context.Context, through sandbox.Proxies, name string, sink engine.Sink) (Plan, error) {
	warnings := p.TF.Warnings
	made, err := p.PlanOnce(ctx, through, name, sink)
	if err == nil || len(through) == 0 || ctx.Err() != nil {
		return made, err
	}
	p.TF.Secrets.Log(sink, "chant: the plan failed; planning again without the schema cache")
	p.TF.Warnings = warnings
	p.Providers.Types = nil
	if err := p.TF.Private.RemoveAll(layout.SavedPlan); err != nil {
		return Plan{}, fmt.Errorf("preparing root %s: %w", p.TF.Target.Root.Name, err)
	}
	cause := cmp.Or(made.failure, err.Error())
	if made, err = p.PlanOnce(ctx, nil, name, sink); err == nil { // the first failure can now be masked
		p.TF.Secrets.Log(sink, "chant: the plan with the schema cache had failed:\n"+cause)
	}
	return made, err
}

// ReadOnlyEnv returns the variable that stops Azure's provider from registering resource providers, which
// read-only credentials may not do. It returns none if the operator or the root has set that or its older form,
// because the provider refuses both together.
func (p *Planner) ReadOnlyEnv() []string {
	const name = "ARM_RESOURCE_PROVIDER_REGISTRATIONS"
	_, azure := p.TF.Env.Lookup("ARM_CLIENT_ID")
	_, chosen := p.TF.Env.Lookup(name)
	_, older := p.TF.Env.Lookup("ARM_SKIP_PROVIDER_REGISTRATION")
	if !azure || chosen || older || !p.TF.Target.OtherIdentity {
		return nil
	}
	for _, module := range p.TF.Modules().ByKey() {
		if slices.ContainsFunc(module, func(f tffiles.File) bool { return bytes.Contains(f.Text, []byte("skip_provider_registration")) }) {
			return nil
		}
	}
	return []string{name + "=none"}
}

// planParallelism returns the -parallelism flag. For HCP Terraform it never passes the default, so that
// Terraform refuses a remote run before it uploads anything. Such a run would be outside the sandbox, with the
// workspace's credentials.
func (p *Planner) planParallelism() []string {
	limit := p.TF.Target.Root.Parallelism
	switch {
	case p.TF.RootConfig.Backend != "cloud":
	case limit == 0:
		limit = defaultParallelism + 1
	case limit == defaultParallelism:
		limit--
	}
	return ParallelismFlag(limit)
}

// PlanOnce runs one plan. It takes no state lock, so read-only credentials are enough. It logs diagnostics at
// the end, when the plan's secrets are known.
func (p *Planner) PlanOnce(ctx context.Context, through sandbox.Proxies, name string, sink engine.Sink, flags ...string) (made Plan, err error) {
	args, err := p.PlanArgs()
	if err != nil {
		return Plan{}, err
	}
	out := filepath.Join(p.TF.Scratch, layout.SavedPlan)
	c := sandbox.Call{Args: slices.Concat(args, flags, []string{"-out=" + out}), Unmasked: true, Sink: p.planProgress(sink), Proxies: through, Env: p.ReadOnlyEnv()}
	res, err := p.TF.Run(ctx, c)
	if err != nil {
		return Plan{}, err
	}
	if p.TF.IsStateless() {
		res.Stdout = nil // the text plan, which is redacted elsewhere
	}
	log, errs := p.TF.ReadMessages(res.Stdout)
	log += string(res.Stderr)
	final := len(through) == 0 // a plan through proxies is repeated if it fails
	defer func() {
		if err == nil || final {
			p.TF.Secrets.Log(sink, log)
		}
	}()
	if p.TF.IsUnit() && errs != "" { // Terragrunt's errors block can hide the exit code
		res.ExitCode = 1
	}
	if res.ExitCode != 0 && res.ExitCode != 2 {
		if !final { // the errors cannot be masked yet, so keep them out of the returned error
			return Plan{failure: string(res.Stderr) + errs}, errors.Join(fmt.Errorf("the plan of root %s failed", p.TF.Target.Root.Name), context.Cause(ctx))
		}
		p.learnPlanFailure(ctx, out)
		res.Stderr = append(res.Stderr, errs...)
		return Plan{}, p.TF.Failure(c, res)
	}
	made = Plan{File: filepath.Join(p.TF.Target.RunDir, name), NoChanges: res.ExitCode == 0, Proxies: through}
	made.Hash, err = safefile.Take(p.TF.Private, layout.SavedPlan, p.TF.RunDir, name)
	if err != nil {
		return Plan{}, fmt.Errorf("saving the plan of root %s: %w", p.TF.Target.Root.Name, err)
	}
	if p.TF.Target.Made != nil {
		p.TF.Target.Made()
	}
	made.JSON, err = p.TF.Document(ctx, sandbox.Call{Args: []string{"show", "-json", made.File}, Reads: []string{made.File}, JSON: true, Proxies: through})
	made.Secrets = secrets.InPlan(made.JSON)
	if !made.NoChanges || review.HasRemoteKey(made.JSON) {
		made.Secrets = slices.Concat(made.Secrets, p.Remotes.RemoteSecrets(ctx, made.JSON), p.Remotes.PastSecrets(ctx, tfjson.StateBefore(made.File)))
	}
	p.TF.Secrets.Add(secrets.Texts(secrets.WithFormer(made.JSON, made.Secrets, p.TF.Target)))
	made.Schemas = p.Providers.SchemasFor(ctx, made.JSON, through, sink)
	return made, err
}

// PlanArgs returns the arguments of the root's plan, without -out.
func (p *Planner) PlanArgs() ([]string, error) {
	args := []string{"plan", "-input=false", "-no-color", "-json", "-lock=false", "-detailed-exitcode"}
	if p.TF.IsStateless() {
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == "-json" }) // choudoufu refuses it without a state
	}
	if p.TF.Target.Destroy {
		args = append(args, "-destroy")
	}
	for _, address := range p.TF.Target.Replace {
		args = append(args, "-replace="+address)
	}
	args = append(args, p.planParallelism()...)
	vars, err := p.TF.VariableFlags()
	return append(args, vars...), err
}

// planProgress passes on the progress of a running plan. Its secrets are not known
// yet, so IDs and long keys are removed, and all other messages wait for the end.
func (p *Planner) planProgress(sink engine.Sink) engine.Sink {
	if sink == nil {
		return nil
	}
	mask := exec.Masker(p.TF.Secrets.MaskedValues())
	return func(line string) {
		var m tfoutput.Message
		if json.Unmarshal([]byte(line), &m) == nil && m.IsProgress() && m.Type != "refresh_complete" {
			text := tfoutput.LongKey.ReplaceAllString(m.Text, "[...]")
			sink(mask(tfoutput.ResourceID.ReplaceAllString(text, "")))
		}
	}
}

// learnPlanFailure masks what the errors of a failed plan may quote. Terraform saves a partial plan after some errors.
func (p *Planner) learnPlanFailure(ctx context.Context, file string) {
	if _, err := p.TF.Private.Lstat(layout.SavedPlan); err == nil {
		p.TF.Secrets.Add(secrets.Texts(p.Remotes.RemoteSecrets(ctx, p.TF.LearnSecrets(ctx, file))))
	} else if !p.TF.IsStateless() {
		state, _ := p.Backend.Pull(ctx) // the plan's own error is the one to report
		p.TF.Secrets.Add(secrets.Texts(secrets.InState(state)))
	}
}

// defaultParallelism is Terraform's default, and the only value that a remote run of HCP Terraform accepts.
const defaultParallelism = 10

// ParallelismFlag returns the flag for a limit, or none for 0.
func ParallelismFlag(limit int) []string {
	if limit == 0 {
		return nil
	}
	return []string{"-parallelism=" + strconv.Itoa(limit)}
}
