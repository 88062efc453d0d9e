package workdir

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Apply recreates the directory of a saved plan, and applies it there.
func (w *Workdir) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	w.TF.WritesStates = true
	if err := w.Handover.BeforeApply(ctx, sink); err != nil {
		return engine.Outcome{}, err
	}
	if err := w.Backend.Check(); err != nil {
		return engine.Outcome{}, err
	}
	if err := w.Guard().Check(ctx); err != nil { // another apply may have left an unpushed state since the plan
		return engine.Outcome{}, err
	}
	if err := w.Handover.CopyIn(p); err != nil {
		return engine.Outcome{}, err
	}
	if w.Handover.Record.Replans() {
		if err := w.replan(ctx, p, sink); err != nil {
			return engine.Outcome{}, err
		}
	}
	out, err := w.applyCopied(ctx, filepath.Join(p.Target.RunDir, layout.ApplyDir), sink)
	if w.TF.InUse() { // the apply may still be running
		return out, err
	}
	return w.Locks().WithLeftLock(ctx, p, out), err
}

func (w *Workdir) applyCopied(ctx context.Context, supervised string, sink engine.Sink) (engine.Outcome, error) {
	hold, err := w.TF.Config.ApplyLockFile(w.TF.Target.Member)
	if err != nil {
		return engine.Outcome{}, err
	}
	if err := errors.Join(w.Guard().NoteWhere(), w.Guard().NoteStart()); err != nil {
		return engine.Outcome{}, err
	}
	if len(w.TF.Target.Secrets) > 0 || w.Handover.Record.SecretReader || w.Handover.Record.NewSecrets {
		sink = tfoutput.WithoutDerivedValues(sink, func(string) bool { return true })
	}
	sink = w.Handover.WithoutSecretIDs(sink)
	started, res, err := w.Supervise(ctx, supervised, hold, sink)
	stopped, interrupted := errors.AsType[*exec.StoppedError](err)
	switch {
	case err == nil:
		return w.outcome(ctx, res, nil), nil
	case interrupted:
		return w.outcome(ctx, res, stopped.Cause), nil
	case !started:
		w.store().NoteEnd(w.TF.Target)
		return engine.Outcome{}, fmt.Errorf("applying root %s: %w", w.TF.Target.Root.Name, err)
	}
	return w.store().UnknownOutcome(ctx, w.TF.Target), nil
}

// Supervise applies the saved plan under a supervisor, and waits for it. If started is false, nothing was
// changed. The error is that of Supervised.Wait.
func (w *Workdir) Supervise(ctx context.Context, supervised, hold string, sink engine.Sink) (started bool, res tfoutput.ApplyResult, err error) {
	again, err := w.TF.ApplyVariableFlags()
	if err != nil {
		return false, res, err
	}
	args := slices.Concat(w.applyArgs(), again)
	cmd, err := w.TF.BuildCommand(sandbox.Call{Args: append(args, filepath.Join(w.TF.Scratch, layout.SavedPlan)), Sink: sink, Detached: true, Proxies: w.Providers.SavedProxies(ctx, w.Providers.Types, sink)})
	if err != nil {
		return false, res, err
	}
	cmd.Grace = w.TF.Config.ApplyGrace
	cmd.Hold = hold
	if show := cmd.OnLine; show != nil {
		// Errors wait for the end: they may quote a secret that the apply generates.
		cmd.OnLine = func(stream, line string) {
			if stream == "stdout" {
				show(stream, line)
			}
		}
	}
	var s *exec.Supervised
	err = w.TF.Config.Pool.Do(ctx, func() error {
		if w.TF.Target.Ready != nil {
			if err := w.TF.Target.Ready(); err != nil {
				return err
			}
		}
		if s, err = exec.StartSupervised(ctx, supervised, cmd); err != nil {
			return err
		}
		res.Result, err = s.Wait(ctx)
		return err
	})
	if errors.Is(err, exec.ErrRunning) && s != nil {
		w.TF.Abandon()
	}
	if res.ExitCode != 0 {
		res.State = w.TF.LearnAppliedSecrets(ctx)
	}
	w.TF.Secrets.Log(sink, string(res.Stderr))
	return s != nil && !errors.Is(err, exec.ErrNotStarted), res, err
}

func (w *Workdir) applyArgs() []string {
	args := []string{"apply", "-input=false", "-no-color", "-lock=true", w.TF.LockTimeoutFlag()}
	if w.TF.Target.Destroy && w.TF.IsAtLeast("tofu", 12) {
		// Otherwise a destroy that forgets resources, as planned, ends with an error.
		args = append(args, "-suppress-forget-errors")
	}
	return append(args, planner.ParallelismFlag(w.TF.Target.Root.Parallelism)...)
}

// outputsUnreadable returns the outcome of a successful apply whose outputs could not be read.
func outputsUnreadable(err error) engine.Outcome {
	const what = "applied, but its outputs can't be read"
	if tfoutput.Contains(err.Error(), syscall.ENOSPC.Error()) {
		return engine.Outcome{} // the disk is full; a later step that needs the outputs reads them again
	}
	all := run.Progress{Rest: record.OutcomeApplied}
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return engine.Outcome{Error: what + ": " + told.Error(), Progress: all}
	}
	return engine.Outcome{Error: what, Fault: err, Progress: all}
}

// outputsTimeout bounds reading outputs after an apply whose context ended.
const outputsTimeout = 5 * time.Minute

// outcome turns the result of an apply into its outcome. It reads the outputs even if ctx has ended, because the
// changes are already made.
func (w *Workdir) outcome(ctx context.Context, res tfoutput.ApplyResult, interrupted error) engine.Outcome {
	if res.ExitCode != 0 {
		text := w.TF.Failure(sandbox.Call{Args: []string{"apply"}}, res.Result).Error()
		if interrupted != nil {
			text = fmt.Sprintf("interrupted (%v): %s", interrupted, text)
		}
		out := engine.Outcome{Error: text, Moved: w.targetMoved(res.Result)}
		// If a signal ends Terraform, its state may lack what it was creating. Our own interrupt is an
		// exception: it is fatal only before Terraform has begun to apply.
		killed := res.ExitCode == tfoutput.KilledCode+int(syscall.SIGKILL)
		otherSignal := res.ExitCode > tfoutput.KilledCode && interrupted == nil
		out.Unknown = killed || otherSignal
		out.Progress = res.Progress("", out.Unknown)
		w.store().SaveErrored(ctx, w.TF.Target, tfoutput.HasState(res.Stderr), &out)
		if out.Fault == nil {
			w.store().NoteEnd(w.TF.Target)
		}
		return out
	}
	w.store().NoteEnd(w.TF.Target)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), outputsTimeout)
	defer cancel()
	outputs, err := w.Outputs(ctx)
	if err != nil {
		return outputsUnreadable(err)
	}
	if w.Handover.Record.SecretIDs {
		w.MarkRepeatsOfState(ctx, outputs)
	} else { // the apply generated no secret, so all are known
		secrets.MarkRepeats(outputs, secrets.FromTexts("", w.TF.Secrets.Values))
	}
	return engine.Outcome{Outputs: outputs, Created: w.created(string(res.Stdout))}
}

// created returns the hashes of the new objects. One whose ID may derive from a secret has a keyed hash, or none.
func (w *Workdir) created(output string) map[string]string {
	objects := plans.Created(output)
	for _, address := range w.Handover.Record.HiddenIDs {
		if hash, made := objects[address]; made {
			objects[address] = w.TF.Target.CompareKey.Hash(hash)
		}
	}
	maps.DeleteFunc(objects, func(_, hash string) bool { return hash == "" })
	return objects
}

// RecoverOutcome returns the outcome of an apply that ended after the process that started it.
func (w *Workdir) RecoverOutcome(ctx context.Context, p engine.Planned, ended exec.Result) engine.Outcome {
	res := tfoutput.ApplyResult{Result: ended}
	initErr := w.Handover.InitAsPlanned(ctx, nil)
	if res.ExitCode != 0 {
		res.State = w.TF.LearnAppliedSecrets(ctx)
	} else if initErr != nil {
		return outputsUnreadable(initErr)
	}
	return w.Locks().WithLeftLock(ctx, p, w.outcome(ctx, res, nil))
}

// Outputs reads the outputs of an initialised root.
func (w *Workdir) Outputs(ctx context.Context) (map[string]engine.Output, error) {
	if w.Backend.NewWorkspace || w.Handover.Record.NoOutputs {
		return map[string]engine.Output{}, nil
	}
	v, err := w.TF.Document(ctx, sandbox.Call{Args: []string{"output", "-json"}, Unmasked: true})
	if err != nil {
		return nil, err
	}
	if v.Kind() != digest.Object {
		return nil, engine.Tell(fmt.Errorf("reading the outputs of root %s: want a JSON object, got %s", w.TF.Target.Root.Name, v.Kind()))
	}
	secrets := secrets.ForDocuments(w.TF.Target.Credentials)
	outputs := make(map[string]engine.Output, v.Len())
	for _, name := range v.Keys() {
		o := v.Get(name)
		sensitive, _ := o.Get("sensitive").Bool()
		// A reader needs the real value even if a credential is part of it.
		text := o.Get("value").String()
		outputs[name] = engine.Output{Value: o.Get("value"), Sensitive: sensitive || exec.Mask(text, secrets) != text, Type: o.Get("type")}
	}
	return outputs, nil
}

// An output loses its marks on the way to another root, so only its own state says which parts are secret.

// MarkRepeatsOfState finds the state's secrets inside outputs that are not marked sensitive. It pulls the state
// only if an output is long enough to hold one.
func (w *Workdir) MarkRepeatsOfState(ctx context.Context, outputs map[string]engine.Output) {
	mayRepeat := func(o engine.Output) bool { return !o.Sensitive && secrets.MayRepeat(o.Value) }
	if w.TF.IsStateless() || !slices.ContainsFunc(slices.Collect(maps.Values(outputs)), mayRepeat) {
		return
	}
	state, _ := w.Backend.Pull(ctx) // some credentials can read only the outputs
	secrets.MarkRepeats(outputs, secrets.InState(state))
}
