package terraform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// The files of a run directory.
const (
	planFile  = "plan.tfplan"
	locksFile = "terraform.lock.hcl" // the provider selections the plan was made with
	applyDir  = "apply"
)

// savedPlan is the plan's name in a scratch directory.
const savedPlan = "saved.tfplan"

// Plan runs init, plan and show. The saved plan is copied out of reach at once
// and shown from there, so that what is shown is what is hashed.
func (d *Driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	t.PlanOnly = t.PlanOnly || len(t.Overlays) > 0
	p, err := d.planIn(ctx, t, t.PlanOnly, sink)
	if errors.Is(err, errShowsPath) {
		return d.planIn(ctx, t, false, sink)
	}
	return p, err
}

// planIn is Plan. With maySpare, it does not wait for an apply that has the root's fixed path.
func (d *Driver) planIn(ctx context.Context, t engine.Target, maySpare bool, sink engine.Sink) (engine.Planned, error) {
	w, err := (&workdir{d: d, t: t, maySpare: maySpare}).openFor(ctx, engine.Planned{Target: t}, sink)
	if err != nil {
		return engine.Planned{}, err
	}
	defer w.close()
	if err := w.init(ctx, sink); err != nil {
		return engine.Planned{}, err
	}
	p := engine.Planned{Target: t, Engine: w.engine}
	if p.State, err = w.place(); err != nil {
		return engine.Planned{}, err
	}
	if err := w.unpushed(ctx); err != nil {
		return engine.Planned{}, err
	}
	if err := w.refuseMigration(ctx); err != nil {
		return engine.Planned{}, err
	}
	downloads, err := w.downloads()
	if err != nil {
		return engine.Planned{}, err
	}
	modules := sync.OnceValue(w.modulesByKey)
	w.startReuse(t.Reuse, modules, func() (digest.Value, error) { return w.stateToPlan(ctx) })
	key := w.reusableKey(p, modules, downloads)
	if earlier, reused := w.reusePlan(ctx, key, p, sink); reused {
		return earlier, nil
	}
	return w.planAnew(ctx, p, key, downloads, sink)
}

// stateToPlan returns the state of an initialised root. It reads the backend only if no earlier call has.
func (w *workdir) stateToPlan(ctx context.Context) (digest.Value, error) {
	switch {
	case w.reuse != nil:
		return w.reuse.state, nil
	case w.newWorkspace:
		return digest.Value{}, nil
	}
	return w.pull(ctx)
}

// planAnew completes p with a new plan. key is that of reusePlan.
func (w *workdir) planAnew(ctx context.Context, p engine.Planned, key string, downloads []plans.Download, sink engine.Sink) (engine.Planned, error) {
	t := p.Target
	uses := w.planIdentityUses()
	if w.newWorkspace {
		defer func() { _ = w.tree.Remove(filepath.Join(w.rel, emptyBackendFile)) }()
		if err := w.useEmptyState(ctx); err != nil {
			return engine.Planned{}, err
		}
	}
	before, err := w.beforePlan(ctx)
	if err != nil {
		return engine.Planned{}, err
	}
	made, err := w.planWithOverlays(ctx, sink)
	if err == nil {
		err = w.checkSpare(made.json)
	}
	if err != nil {
		return engine.Planned{}, err
	}
	p.File, p.Hash, p.NoChanges = made.file, made.hash, made.noChanges
	reader := w.planReader(ctx, p.Target, made)
	if p, err = reader.describe(p, made.json, downloads); err != nil {
		return engine.Planned{}, err
	}
	if err := w.checkLive(p.Part); err != nil {
		return engine.Planned{}, err
	}
	if err := w.runChecks(ctx, &p, made.json, sink); err != nil {
		return engine.Planned{}, err
	}
	if !w.live() {
		p.Stored = plans.StoredBefore(made.json, lineageOf(made.file))
		p.Stored.Locks = w.locksState()
	}
	w.denyStoredVariables(&p)
	p.Warnings = append(w.render(w.warnings), p.Warnings...)
	w.offerText(ctx, textKey(key, p), made, reader.exposures != nil, strings.NewReplacer(), sink)
	h := handover{NoOutputs: made.json.Get("output_changes").Len() == 0, SecretReader: reader.exposures != nil}
	h.noteGenerated(made.json)
	h.HiddenIDs = reader.hiddenIDs(made.json)
	var tokenWarnings []string
	if h.Tokens, tokenWarnings = judgeTokens(uses.Tokens, plans.Volatile(made.json, t.Root.Volatile)); !p.NoChanges {
		p.Warnings = slices.Concat(p.Warnings, tokenWarnings)
	}
	judgeIdentities(&p, identityPlaces(t, uses.Identities, made.json, made.json))
	if w.newWorkspace {
		h.NewWorkspace = p.Part.Member.PlanDigest
	}
	p.Details.CloudReadAt = w.earlierRead(made)
	if len(t.Overlays) > 0 {
		p = withoutOverlays(p)
		w.storePlan(ctx, key, p, made)
		return p, w.runDir.Remove(planFile) // so that nothing can apply it
	}
	w.storePlan(ctx, key, p, made)
	return p, w.afterPlan(before, h)
}

// madePlan is a saved plan and its JSON form.
type madePlan struct {
	file, hash string
	noChanges  bool // exit code 0 under -detailed-exitcode
	json       digest.Value
	schemas    digest.Value     // see schemasFor
	secrets    []secrets.Secret // of the plan, and of the remote states that it reads
	failure    string           // unmasked errors of a plan through proxies
	through    proxies
	// readAt is when the refresh began that the plan relies on, and drift is what that found. Both need Target.Reuse.
	readAt      time.Time
	drift       string
	unrefreshed bool
}

// planFully is plan with a refresh. A proxy that lacks a type makes the plan fail, so only a failure
// without proxies is reported.
func (w *workdir) planFully(ctx context.Context, through proxies, name string, sink engine.Sink) (madePlan, error) {
	warnings := w.warnings
	made, err := w.planThrough(ctx, through, name, sink)
	if err == nil || len(through) == 0 || ctx.Err() != nil {
		return made, err
	}
	w.log(sink, "chant: the plan failed; planning again without the schema cache")
	w.warnings, w.types = warnings, nil
	if err := w.private.RemoveAll(savedPlan); err != nil {
		return madePlan{}, fmt.Errorf("preparing root %s: %w", w.t.Root.Name, err)
	}
	cause := cmp.Or(made.failure, err.Error())
	if made, err = w.planThrough(ctx, nil, name, sink); err == nil { // so its secrets are known
		w.log(sink, "chant: the plan with the schema cache had failed:\n"+cause)
	}
	return made, err
}

// planThrough takes no state lock, so read-only credentials are enough. Diagnostics are logged at
// the end, when the plan's secrets are known.
func (w *workdir) planThrough(ctx context.Context, through proxies, name string, sink engine.Sink, flags ...string) (made madePlan, err error) {
	args, err := w.planArgs()
	if err != nil {
		return madePlan{}, err
	}
	out := filepath.Join(w.scratch, savedPlan)
	c := call{args: slices.Concat(args, flags, []string{"-out=" + out}), exact: true, sink: w.planProgress(sink), proxies: through, env: w.readerSettings()}
	res, err := w.run(ctx, c)
	if err != nil {
		return madePlan{}, err
	}
	if w.live() {
		res.Stdout = nil // the text plan, which is redacted elsewhere
	}
	log, errs := w.readMessages(res.Stdout)
	final, log := len(through) == 0, log+string(res.Stderr)
	defer func() {
		if err == nil || final {
			w.log(sink, log)
		}
	}()
	if w.unit != nil && errs != "" { // an errors block can hide the exit code
		res.ExitCode = 1
	}
	if res.ExitCode != 0 && res.ExitCode != 2 {
		if !final { // its secrets are not known
			return madePlan{failure: string(res.Stderr) + errs}, errors.Join(fmt.Errorf("the plan of root %s failed", w.t.Root.Name), context.Cause(ctx))
		}
		w.learnPlanFailure(ctx, out)
		res.Stderr = append(res.Stderr, errs...)
		return madePlan{}, w.failure(c, res)
	}
	made = madePlan{file: filepath.Join(w.t.RunDir, name), noChanges: res.ExitCode == 0, through: through}
	if made.hash, err = takeFile(w.private, savedPlan, w.runDir, name); err != nil {
		return madePlan{}, fmt.Errorf("saving the plan of root %s: %w", w.t.Root.Name, err)
	}
	if w.t.Made != nil {
		w.t.Made()
	}
	made.json, err = w.document(ctx, call{args: []string{"show", "-json", made.file}, reads: []string{made.file}, json: true, proxies: through})
	made.secrets = secrets.InPlan(made.json)
	if !made.noChanges || hasRemoteKey(made.json) {
		made.secrets = slices.Concat(made.secrets, w.remoteSecrets(ctx, made.json), w.pastSecrets(ctx, stateBefore(made.file)))
	}
	w.addSecrets(secrets.Texts(withFormer(made.json, made.secrets, w.t)))
	made.schemas = w.schemasFor(ctx, made.json, through, sink)
	return made, err
}

func (w *workdir) planArgs() ([]string, error) {
	args := []string{"plan", "-input=false", "-no-color", "-json", "-lock=false", "-detailed-exitcode"}
	if w.live() {
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == "-json" }) // which it refuses
	}
	if w.t.Destroy {
		args = append(args, "-destroy")
	}
	for _, address := range w.t.Replace {
		args = append(args, "-replace="+address)
	}
	args = append(args, w.planParallelism()...)
	vars, err := w.variables()
	return append(args, vars...), err
}

func (w *workdir) lockTimeout() string { return "-lock-timeout=" + w.d.cfg.LockTimeout.String() }

// document runs a call whose standard output is one JSON value.
func (w *workdir) document(ctx context.Context, c call) (digest.Value, error) {
	res, err := w.succeed(ctx, c)
	if err != nil {
		return digest.Value{}, err
	}
	v, err := digest.Decode(res.Stdout)
	if err != nil {
		return digest.Value{}, engine.Tell(fmt.Errorf("reading %s of root %s: %w", w.name(c), w.t.Root.Name, err))
	}
	return v, nil
}
