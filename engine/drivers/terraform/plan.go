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
	w, err := d.opener.openFor(ctx, engine.Planned{Target: t}, maySpare, sink)
	if err != nil {
		return engine.Planned{}, err
	}
	defer w.close()
	return w.planRoot(ctx, t, sink)
}

// planRoot initialises the root and plans it, unless an earlier plan can be reused. t is the target as the caller gave it.
func (w *workdir) planRoot(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	if err := w.backend.init(ctx, sink); err != nil {
		return engine.Planned{}, err
	}
	place, err := w.backend.place()
	if err != nil {
		return engine.Planned{}, err
	}
	p := engine.Planned{Target: t, Engine: w.tf.engine, State: place}
	if err := w.guard().unpushed(ctx); err != nil {
		return engine.Planned{}, err
	}
	if err := w.backend.refuseMigration(ctx); err != nil {
		return engine.Planned{}, err
	}
	downloads, err := w.downloads()
	if err != nil {
		return engine.Planned{}, err
	}
	modules := sync.OnceValue(w.tf.modules().modulesByKey)
	w.startReuse(t.Reuse, modules, func() (digest.Value, error) { return w.stateToPlan(ctx) })
	key := w.reuse.reusableKey(p, modules, downloads)
	if earlier, reused := w.reuse.reusePlan(ctx, key, p, sink); reused {
		if !earlier.NoChanges {
			w.offerStoredText(ctx, textKey(key, earlier), sink)
		}
		return earlier, nil
	}
	return w.planAnew(ctx, p, key, downloads, sink)
}

// stateToPlan returns the state of an initialised root. It reads the backend only if no earlier call has.
func (w *workdir) stateToPlan(ctx context.Context) (digest.Value, error) {
	switch {
	case w.reuse != nil:
		return w.reuse.state, nil
	case w.backend.newWorkspace:
		return digest.Value{}, nil
	}
	return w.backend.pull(ctx)
}

// planAnew completes p with a new plan. key is that of reusePlan.
func (w *workdir) planAnew(ctx context.Context, p engine.Planned, key string, downloads []plans.Download, sink engine.Sink) (engine.Planned, error) {
	t := p.Target
	uses := w.planIdentityUses()
	if w.backend.newWorkspace {
		defer func() { _ = w.tf.tree.Remove(filepath.Join(w.tf.rel, emptyBackendFile)) }()
		if err := w.backend.useEmptyState(ctx); err != nil {
			return engine.Planned{}, err
		}
	}
	before, err := w.handover.beforePlan(ctx)
	if err != nil {
		return engine.Planned{}, err
	}
	made, err := w.planWithOverlays(ctx, sink)
	if err == nil {
		err = w.tf.checkSpare(made.json)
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
	if err := w.checker().runChecks(ctx, &p, made.json, sink); err != nil {
		return engine.Planned{}, err
	}
	if !w.tf.live() {
		p.Stored = plans.StoredBefore(made.json, lineageOf(made.file))
		p.Stored.Locks = w.backend.locksState()
	}
	w.denyStoredVariables(&p)
	p.Warnings = append(w.tf.render(w.tf.warnings), p.Warnings...)
	w.offerText(ctx, textKey(key, p), made, reader.exposures != nil, strings.NewReplacer(), sink)
	h := handover{NoOutputs: made.json.Get("output_changes").Len() == 0, SecretReader: reader.exposures != nil}
	h.noteGenerated(made.json)
	h.HiddenIDs = reader.hiddenIDs(made.json)
	var tokenWarnings []string
	if h.Tokens, tokenWarnings = judgeTokens(uses.Tokens, plans.Volatile(made.json, t.Root.Volatile)); !p.NoChanges {
		p.Warnings = slices.Concat(p.Warnings, tokenWarnings)
	}
	judgeIdentities(&p, identityPlaces(t, uses.Identities, made.json, made.json))
	if w.backend.newWorkspace {
		h.NewWorkspace = p.Part.Member.PlanDigest
	}
	p.Details.CloudReadAt = w.reuse.earlierRead(made)
	if len(t.Overlays) > 0 {
		p = withoutOverlays(p)
		w.reuse.storePlan(ctx, key, p, made)
		return p, w.tf.runDir.Remove(planFile) // so that nothing can apply it
	}
	w.reuse.storePlan(ctx, key, p, made)
	return p, w.handover.afterPlan(before, h)
}

// planner runs terraform plan in an initialised directory.
type planner struct {
	tf        *runner
	providers *installer
	backend   *stateBackend
	remotes   *remoteReader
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
func (p *planner) planFully(ctx context.Context, through proxies, name string, sink engine.Sink) (madePlan, error) {
	warnings := p.tf.warnings
	made, err := p.planThrough(ctx, through, name, sink)
	if err == nil || len(through) == 0 || ctx.Err() != nil {
		return made, err
	}
	p.tf.secrets.log(sink, "chant: the plan failed; planning again without the schema cache")
	p.tf.warnings, p.providers.types = warnings, nil
	if err := p.tf.private.RemoveAll(savedPlan); err != nil {
		return madePlan{}, fmt.Errorf("preparing root %s: %w", p.tf.target.Root.Name, err)
	}
	cause := cmp.Or(made.failure, err.Error())
	if made, err = p.planThrough(ctx, nil, name, sink); err == nil { // so its secrets are known
		p.tf.secrets.log(sink, "chant: the plan with the schema cache had failed:\n"+cause)
	}
	return made, err
}

// planThrough takes no state lock, so read-only credentials are enough. Diagnostics are logged at
// the end, when the plan's secrets are known.
func (p *planner) planThrough(ctx context.Context, through proxies, name string, sink engine.Sink, flags ...string) (made madePlan, err error) {
	args, err := p.planArgs()
	if err != nil {
		return madePlan{}, err
	}
	out := filepath.Join(p.tf.scratch, savedPlan)
	c := call{args: slices.Concat(args, flags, []string{"-out=" + out}), exact: true, sink: p.planProgress(sink), proxies: through, env: p.readerSettings()}
	res, err := p.tf.run(ctx, c)
	if err != nil {
		return madePlan{}, err
	}
	if p.tf.live() {
		res.Stdout = nil // the text plan, which is redacted elsewhere
	}
	log, errs := p.tf.readMessages(res.Stdout)
	final, log := len(through) == 0, log+string(res.Stderr)
	defer func() {
		if err == nil || final {
			p.tf.secrets.log(sink, log)
		}
	}()
	if p.tf.isUnit() && errs != "" { // an errors block can hide the exit code
		res.ExitCode = 1
	}
	if res.ExitCode != 0 && res.ExitCode != 2 {
		if !final { // its secrets are not known
			return madePlan{failure: string(res.Stderr) + errs}, errors.Join(fmt.Errorf("the plan of root %s failed", p.tf.target.Root.Name), context.Cause(ctx))
		}
		p.learnPlanFailure(ctx, out)
		res.Stderr = append(res.Stderr, errs...)
		return madePlan{}, p.tf.failure(c, res)
	}
	made = madePlan{file: filepath.Join(p.tf.target.RunDir, name), noChanges: res.ExitCode == 0, through: through}
	if made.hash, err = takeFile(p.tf.private, savedPlan, p.tf.runDir, name); err != nil {
		return madePlan{}, fmt.Errorf("saving the plan of root %s: %w", p.tf.target.Root.Name, err)
	}
	if p.tf.target.Made != nil {
		p.tf.target.Made()
	}
	made.json, err = p.tf.document(ctx, call{args: []string{"show", "-json", made.file}, reads: []string{made.file}, json: true, proxies: through})
	made.secrets = secrets.InPlan(made.json)
	if !made.noChanges || hasRemoteKey(made.json) {
		made.secrets = slices.Concat(made.secrets, p.remotes.remoteSecrets(ctx, made.json), p.remotes.pastSecrets(ctx, stateBefore(made.file)))
	}
	p.tf.secrets.add(secrets.Texts(withFormer(made.json, made.secrets, p.tf.target)))
	made.schemas = p.providers.schemasFor(ctx, made.json, through, sink)
	return made, err
}

func (p *planner) planArgs() ([]string, error) {
	args := []string{"plan", "-input=false", "-no-color", "-json", "-lock=false", "-detailed-exitcode"}
	if p.tf.live() {
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == "-json" }) // which it refuses
	}
	if p.tf.target.Destroy {
		args = append(args, "-destroy")
	}
	for _, address := range p.tf.target.Replace {
		args = append(args, "-replace="+address)
	}
	args = append(args, p.planParallelism()...)
	vars, err := p.tf.variables()
	return append(args, vars...), err
}

func (r *runner) lockTimeout() string { return "-lock-timeout=" + r.cfg.LockTimeout.String() }

// document runs a call whose standard output is one JSON value.
func (r *runner) document(ctx context.Context, c call) (digest.Value, error) {
	res, err := r.succeed(ctx, c)
	if err != nil {
		return digest.Value{}, err
	}
	v, err := digest.Decode(res.Stdout)
	if err != nil {
		return digest.Value{}, engine.Tell(fmt.Errorf("reading %s of root %s: %w", r.name(c), r.target.Root.Name, err))
	}
	return v, nil
}
