package terraform

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Apply applies exactly the saved plan, under a supervisor that outlives this
// process. The target's worktree may be the one that was planned in or a fresh
// checkout of the same commit; a root with hooks needs the latter.
// A plan that went stale, and any other end but
// success, is a failed Outcome in which the tool says why. Only choudoufu reports
// Moved. A run directory is applied from once.
func (d *Driver) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	name := p.Target.Root.Name
	supervised := filepath.Join(p.Target.RunDir, applyDir)
	st, err := exec.Recover(supervised)
	if err != nil {
		return engine.Outcome{}, fmt.Errorf("applying root %s: %w", name, err)
	}
	if st.State != exec.None {
		return engine.Outcome{}, engine.Tell(fmt.Errorf("applying root %s: its plan was already used (%s); plan again", name, st.State))
	}
	w, err := d.opener.openFor(ctx, p, false, sink)
	if err != nil {
		return engine.Outcome{}, err
	}
	defer w.close()
	return w.applyPlan(ctx, p, sink)
}

// applyPlan recreates the directory of a saved plan, and applies it there.
func (w *workdir) applyPlan(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	w.tf.writesStates = true
	if err := w.handover.beforeApply(ctx, sink); err != nil {
		return engine.Outcome{}, err
	}
	if err := w.backend.checkBackend(); err != nil {
		return engine.Outcome{}, err
	}
	if err := w.guard().unpushed(ctx); err != nil { // one that ended after this was planned
		return engine.Outcome{}, err
	}
	if err := w.handover.copyIn(p); err != nil {
		return engine.Outcome{}, err
	}
	if w.handover.record.replans() {
		if err := w.replan(ctx, p, sink); err != nil {
			return engine.Outcome{}, err
		}
	}
	out, err := w.apply(ctx, filepath.Join(p.Target.RunDir, applyDir), sink)
	if w.tf.inUse() { // it may still be running
		return out, err
	}
	return w.locks().withLeftLock(ctx, p, out), err
}

// copyIn puts the saved plan where the run finds it, if it is the one planned.
func (h *handoverFiles) copyIn(p engine.Planned) error {
	f, err := os.Open(p.File)
	if err != nil {
		return fmt.Errorf("opening the saved plan of root %s: %w", h.tf.target.Root.Name, err)
	}
	defer func() { _ = f.Close() }()
	hash, err := copyHashed(h.tf.private, savedPlan, f, 0o444)
	if err != nil {
		return fmt.Errorf("reading the saved plan of root %s: %w", h.tf.target.Root.Name, err)
	}
	if !sameHash(hash, p.Hash) {
		_ = h.tf.private.Remove(savedPlan)
		return engine.Tell(fmt.Errorf("the saved plan of root %s was modified (SHA-256 %s, recorded %s); nothing was applied, plan again", h.tf.target.Root.Name, hash, p.Hash))
	}
	return nil
}

func (w *workdir) apply(ctx context.Context, supervised string, sink engine.Sink) (engine.Outcome, error) {
	hold, err := w.tf.cfg.holdFile(w.tf.target.Member)
	if err != nil {
		return engine.Outcome{}, err
	}
	if err := errors.Join(w.guard().noteWhere(), w.guard().noteBegun()); err != nil {
		return engine.Outcome{}, err
	}
	if len(w.tf.target.Secrets) > 0 || w.handover.record.SecretReader || w.handover.record.NewSecrets {
		sink = withoutDerivedValues(sink, func(string) bool { return true })
	}
	sink = w.handover.withoutSecretIDs(sink)
	started, res, err := w.supervise(ctx, supervised, hold, sink)
	stopped, interrupted := errors.AsType[*exec.StoppedError](err)
	switch {
	case err == nil:
		return w.settle(ctx, res, nil), nil
	case interrupted:
		return w.settle(ctx, res, stopped.Cause), nil
	case !started:
		w.store().seenToEnd(w.tf.target)
		return engine.Outcome{}, fmt.Errorf("applying root %s: %w", w.tf.target.Root.Name, err)
	}
	return w.store().unknown(ctx, w.tf.target), nil
}

// supervise runs the saved plan in the scratch directory to its end. Unless it
// was started nothing was changed. The error is that of Supervised.Wait.
func (w *workdir) supervise(ctx context.Context, supervised, hold string, sink engine.Sink) (started bool, res applyResult, err error) {
	again, err := w.tf.variablesAgain()
	if err != nil {
		return false, res, err
	}
	args := slices.Concat(w.applyArgs(), again)
	cmd, err := w.tf.command(call{args: append(args, filepath.Join(w.tf.scratch, savedPlan)), sink: sink, detached: true, proxies: w.providers.savedProxies(ctx, w.providers.types, sink)})
	if err != nil {
		return false, res, err
	}
	cmd.Grace, cmd.Hold = w.tf.cfg.ApplyGrace, hold
	if show := cmd.OnLine; show != nil {
		// Errors wait for the end: they may quote a secret that the apply generates.
		cmd.OnLine = func(stream, line string) {
			if stream == "stdout" {
				show(stream, line)
			}
		}
	}
	var s *exec.Supervised
	err = w.tf.cfg.Pool.Do(ctx, func() error {
		if w.tf.target.Ready != nil {
			if err := w.tf.target.Ready(); err != nil {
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
		w.tf.abandon()
	}
	if res.ExitCode != 0 {
		res.state = w.tf.learnAppliedSecrets(ctx)
	}
	w.tf.secrets.log(sink, string(res.Stderr))
	return s != nil && !errors.Is(err, exec.ErrNotStarted), res, err
}

func (w *workdir) applyArgs() []string {
	args := []string{"apply", "-input=false", "-no-color", "-lock=true", w.tf.lockTimeout()}
	if w.tf.target.Destroy && w.tf.since("tofu", 12) {
		// Otherwise a destroy that forgets resources, as planned, ends with an error.
		args = append(args, "-suppress-forget-errors")
	}
	return append(args, parallelismFlag(w.tf.target.Root.Parallelism)...)
}

// unknown is the outcome of an apply whose end nobody saw. The tool may have come to it.
func (s stateStore) unknown(ctx context.Context, t engine.Target) engine.Outcome {
	out := engine.Outcome{Unknown: true, Error: fmt.Sprintf("root %s: the outcome of the apply is unknown; plan again", t.Root.Name)}
	out.Progress = unseenProgress(t.RunDir, "")
	s.keepErrored(ctx, t, false, &out)
	return out
}

// unread is an apply whose outputs could not be read after it.
func unread(err error) engine.Outcome {
	const what = "applied, but its outputs can't be read"
	if says(err.Error(), syscall.ENOSPC.Error()) {
		return engine.Outcome{} // a step that needs them reads them again
	}
	all := run.Progress{Rest: record.OutcomeApplied}
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return engine.Outcome{Error: what + ": " + told.Error(), Progress: all}
	}
	return engine.Outcome{Error: what, Fault: err, Progress: all}
}

// outputsTimeout bounds reading outputs after an apply whose context ended.
const outputsTimeout = 5 * time.Minute

// settle turns the observed end of an apply into its outcome. What applied
// stays applied, so outputs are read even when ctx has ended meanwhile.
func (w *workdir) settle(ctx context.Context, res applyResult, interrupted error) engine.Outcome {
	if res.ExitCode != 0 {
		text := w.tf.failure(call{args: []string{"apply"}}, res.Result).Error()
		if interrupted != nil {
			text = fmt.Sprintf("interrupted (%v): %s", interrupted, text)
		}
		out := engine.Outcome{Error: text, Moved: w.targetMoved(res.Result)}
		// A killed tool has not written down what it was creating. An interrupt ends it so only before it begins.
		out.Unknown = res.ExitCode == killedCode+int(syscall.SIGKILL) || res.ExitCode > killedCode && interrupted == nil
		out.Progress = res.progress("", out.Unknown)
		if w.store().keepErrored(ctx, w.tf.target, isPrinted(res.Stderr), &out); out.Fault == nil {
			w.store().seenToEnd(w.tf.target)
		}
		return out
	}
	w.store().seenToEnd(w.tf.target)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), outputsTimeout)
	defer cancel()
	outputs, err := w.outputs(ctx)
	if err != nil {
		return unread(err)
	}
	if w.handover.record.SecretIDs {
		w.markRepeatsOfState(ctx, outputs)
	} else { // the plan had every secret
		markRepeats(outputs, asSecrets("", w.tf.secrets.values))
	}
	return engine.Outcome{Outputs: outputs, Created: w.created(string(res.Stdout))}
}

// created returns the hashes of the new objects. One whose ID may derive from a secret has a keyed hash, or none.
func (w *workdir) created(output string) map[string]string {
	objects := plans.Created(output)
	for _, address := range w.handover.record.HiddenIDs {
		if hash, made := objects[address]; made {
			objects[address] = w.tf.target.CompareKey.Hash(hash)
		}
	}
	maps.DeleteFunc(objects, func(_, hash string) bool { return hash == "" })
	return objects
}

// Recover waits for an apply that a dead server left running, then tells how
// it ended. When ctx ends first the apply is left alone.
func (d *Driver) Recover(ctx context.Context, p engine.Planned) (engine.Outcome, bool, error) {
	name := p.Target.Root.Name
	if isGone(p.Target.RunDir) { // it may be on another machine
		return engine.Outcome{Unknown: true, Error: fmt.Sprintf("root %s: the files of its apply are not on this machine, so the outcome is unknown", name)}, true, nil
	}
	st, err := exec.AwaitRecovered(ctx, filepath.Join(p.Target.RunDir, applyDir))
	switch {
	case errors.Is(err, exec.ErrNotStarted):
		return engine.Outcome{}, false, nil
	case err != nil:
		return engine.Outcome{}, true, fmt.Errorf("recovering the apply of root %s: %w", name, err)
	case st.State == exec.None:
		return engine.Outcome{}, false, nil
	case st.State == exec.Unknown:
		return d.cutOff(ctx, p), true, nil
	}
	w, err := d.opener.openWith(ctx, p.Target, d.opener.host.ifInstalled(ctx, p.Engine))
	if err != nil && p.Target.Root.Hooks.Any() && ctx.Err() == nil { // a state that the apply left must still be kept
		out := d.opener.store().unknown(ctx, p.Target)
		out.Fault = errors.Join(out.Fault, err)
		return out, true, nil
	}
	if err != nil {
		return engine.Outcome{}, true, err
	}
	defer w.close()
	return w.recoverOutcome(ctx, p, st.Result), true, nil
}

// recoverOutcome returns the outcome of an apply that ended after the process that started it.
func (w *workdir) recoverOutcome(ctx context.Context, p engine.Planned, ended exec.Result) engine.Outcome {
	res := applyResult{Result: ended}
	initErr := w.handover.initAsPlanned(ctx, nil)
	if res.ExitCode != 0 {
		res.state = w.tf.learnAppliedSecrets(ctx)
	} else if initErr != nil {
		return unread(initErr)
	}
	return w.locks().withLeftLock(ctx, p, w.settle(ctx, res, nil))
}

// holdFile is the lock that an apply of the member holds while anything of it
// lives.
func (c *sandboxConfig) holdFile(member string) (string, error) {
	if c.Scope == "" || c.StateDir == "" {
		return "", nil
	}
	dir := filepath.Join(c.StateDir, "applying")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("creating the directory of apply locks: %w", err)
	}
	return filepath.Join(dir, memberKey(c.Scope, member)), nil
}

// memberKey names a member of this driver's scope among those of all.
func memberKey(scope, member string) string {
	key := sha256.Sum256([]byte(scope + "\x00" + member))
	return hex.EncodeToString(key[:])
}

// Declared implements engine.OutputReader.
func (d *Driver) Declared(checkout, projectDir string, root project.Root) (map[string]bool, error) {
	tree, err := os.OpenRoot(checkout)
	if err != nil {
		return nil, fmt.Errorf("reading the outputs that root %s declares: %w", root.Name, err)
	}
	defer func() { _ = tree.Close() }()
	at := composed.Module{Path: path.Join(filepath.ToSlash(projectDir), root.Dir), Root: true}
	if isUnit(tree.FS(), at.Path) {
		return nil, fmt.Errorf("the outputs of root %s are known only to Terragrunt", root.Name)
	}
	if root.Hooks.Any() {
		return nil, fmt.Errorf("the outputs of root %s are known only after its hooks", root.Name)
	}
	config, err := composed.ReadConfig(tree.FS(), []composed.Module{at}, d.opener.planner)
	if err != nil {
		return nil, fmt.Errorf("reading the outputs that root %s declares: %w", root.Name, err)
	}
	return config.Outputs, nil
}

// Outputs reads the outputs that stand now: none for a root that was never
// applied.
func (d *Driver) Outputs(ctx context.Context, t engine.Target) (map[string]engine.Output, error) {
	w, err := d.opener.open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer w.close()
	if err := w.backend.init(ctx, nil); err != nil {
		return nil, err
	}
	outputs, err := w.outputs(ctx)
	w.markRepeatsOfState(ctx, outputs)
	return outputs, err
}

// outputs reads them in an initialised directory.
func (w *workdir) outputs(ctx context.Context) (map[string]engine.Output, error) {
	if w.backend.newWorkspace || w.handover.record.NoOutputs {
		return map[string]engine.Output{}, nil
	}
	v, err := w.tf.document(ctx, call{args: []string{"output", "-json"}, exact: true})
	if err != nil {
		return nil, err
	}
	if v.Kind() != digest.Object {
		return nil, engine.Tell(fmt.Errorf("reading the outputs of root %s: want a JSON object, got %s", w.tf.target.Root.Name, v.Kind()))
	}
	secrets := documentSecrets(w.tf.target.Credentials)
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
