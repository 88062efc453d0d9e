package terraform

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/project"
)

// TextPlan is a saved plan that can be rendered after its checkout is gone.
// Rendering loads the schemas again, which can take seconds, so the caller
// chooses when.
type TextPlan struct {
	Name string // member or group
	// Key identifies a plan that may be reused, or is empty. With Reused, only Name and Key are set.
	Key    string
	Reused bool

	opener      *opener
	engine      string
	file        []byte
	constants   []byte
	pins        providers.Lock
	types       usedTypes
	credentials []string
	secrets     []string
	names       *strings.Replacer
}

// TextPlanFunc receives a plan that has changes, and its JSON form. It must not block.
type TextPlanFunc func(plan *TextPlan, planJSON digest.Value)

type textPlanKey struct{}

// WithTextPlans returns a context under which Plan and PlanGroup call f.
func WithTextPlans(ctx context.Context, f TextPlanFunc) context.Context {
	return context.WithValue(ctx, textPlanKey{}, f)
}

// offerText passes a plan to the context's TextPlanFunc. A plan that reads another root's
// sensitive output has no text, because Terraform does not know which values derive from it.
func (w *workdir) offerText(ctx context.Context, key string, made madePlan, readsSecrets bool, names *strings.Replacer, sink engine.Sink) {
	receive, wanted := ctx.Value(textPlanKey{}).(TextPlanFunc)
	if !wanted || made.noChanges {
		return
	}
	if readsSecrets {
		w.tf.secrets.log(sink, noTextPlan)
		return
	}
	file, err := os.ReadFile(made.file)
	if err != nil {
		w.tf.secrets.log(sink, "chant: no text plan: "+w.tf.withoutPaths(err.Error()))
		return
	}
	receive(&TextPlan{
		Name: w.tf.target.Member, Key: key, opener: w.opener, engine: w.tf.engine, file: file, constants: w.tf.constants(made.json), pins: w.providers.pins, types: w.providers.types,
		credentials: w.tf.target.Credentials, secrets: slices.Clone(w.tf.secrets.values), names: names,
	}, made.json)
}

const noTextPlan = "chant: no text plan: this plan reads a sensitive output of another root"

// offerStoredText is offerText for a reused plan.
func (w *workdir) offerStoredText(ctx context.Context, key string, sink engine.Sink) {
	receive, wanted := ctx.Value(textPlanKey{}).(TextPlanFunc)
	switch {
	case !wanted:
	case len(w.tf.target.Secrets) > 0:
		w.tf.secrets.log(sink, noTextPlan)
	default:
		receive(&TextPlan{Name: w.tf.target.Member, Key: key, Reused: true}, digest.Value{})
	}
}

// Size is the number of bytes that the plan holds in memory.
func (p *TextPlan) Size() int { return len(p.file) }

// Render runs terraform show in the sandbox and returns its output with known secrets
// masked. It takes no slot of the pool.
func (p *TextPlan) Render(ctx context.Context) (string, error) {
	temp, err := exec.NewTempDir(p.opener.host.config.TempDir, "show")
	if err != nil {
		return "", fmt.Errorf("rendering the plan of %s: %w", p.Name, err)
	}
	defer temp.Remove()
	dir := temp.Path
	o := *p.opener
	o.host = o.host.withoutPool()
	w, err := o.openWith(ctx, engine.Target{
		Member: p.Name, Root: project.Root{Name: p.Name, Dir: ".", File: composeDir},
		ProjectDir: dir, Worktree: dir, RunDir: dir, Credentials: p.credentials,
	}, p.engine)
	if err != nil {
		return "", err
	}
	defer w.close()
	w.providers.pins, w.tf.secrets.values = maps.Clone(p.pins), p.secrets
	if err := errors.Join(w.installPinned(ctx), w.tf.private.WriteFile(savedPlan, p.file, 0o400), replaceFile(w.tf.tree, "terraform.tfvars.json", p.constants)); err != nil {
		return "", fmt.Errorf("rendering the plan of %s: %w", p.Name, err)
	}
	res, err := w.tf.succeed(ctx, call{args: []string{"show", "-no-color", filepath.Join(w.tf.scratch, savedPlan)}, proxies: w.providers.savedProxies(ctx, p.types, nil)})
	if err != nil {
		return "", err
	}
	return string(res.Stdout), nil
}

// installPinned gives an empty directory the pinned providers. The cache can lack some: it
// is filled without the backend, so not with those that only the state needs.
func (w *workdir) installPinned(ctx context.Context) error {
	defer w.providers.holdCache()()
	if cached, complete := w.providers.allCached(); complete {
		return w.providers.link(cached)
	}
	text := []byte("terraform {\n  required_providers {\n")
	for i, address := range slices.Sorted(maps.Keys(w.providers.pins)) {
		text = fmt.Appendf(text, "    p%d = { source = %s, version = %s }\n", i, quoteHCL(address), quoteHCL(w.providers.pins[address].Version))
	}
	if err := replaceFile(w.tf.tree, "providers.tf", append(text, "  }\n}\n"...)); err != nil {
		return err
	}
	return w.backend.runInit(ctx, nil)
}

// WithMemberNames replaces the generated names in the text of a group's plan with its members' names.
func (p *TextPlan) WithMemberNames(text string) string { return p.names.Replace(text) }
