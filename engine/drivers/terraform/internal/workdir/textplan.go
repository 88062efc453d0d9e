package workdir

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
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

	opener      *Opener
	engine      string
	file        []byte
	constants   []byte
	pins        providers.Lock
	Types       installer.UsedTypes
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

// OfferText passes a plan to the context's TextPlanFunc. A plan that reads another root's
// sensitive output has no text, because Terraform does not know which values derive from it.
func (w *Workdir) OfferText(ctx context.Context, key string, made planner.Plan, readsSecrets bool, names *strings.Replacer, sink engine.Sink) {
	receive, wanted := ctx.Value(textPlanKey{}).(TextPlanFunc)
	if !wanted || made.NoChanges {
		return
	}
	if readsSecrets {
		w.TF.Secrets.Log(sink, noTextPlan)
		return
	}
	file, err := os.ReadFile(made.File)
	if err != nil {
		w.TF.Secrets.Log(sink, "chant: no text plan: "+w.TF.WithoutPaths(err.Error()))
		return
	}
	receive(&TextPlan{
		Name: w.TF.Target.Member, Key: key, opener: w.opener, engine: w.TF.Engine, file: file, constants: w.TF.Constants(made.JSON), pins: w.Providers.Pins, Types: w.Providers.Types,
		credentials: w.TF.Target.Credentials, secrets: slices.Clone(w.TF.Secrets.Values), names: names,
	}, made.JSON)
}

const noTextPlan = "chant: no text plan: this plan reads a sensitive output of another root"

// offerStoredText is OfferText for a reused plan.
func (w *Workdir) offerStoredText(ctx context.Context, key string, sink engine.Sink) {
	receive, wanted := ctx.Value(textPlanKey{}).(TextPlanFunc)
	switch {
	case !wanted:
	case len(w.TF.Target.Secrets) > 0:
		w.TF.Secrets.Log(sink, noTextPlan)
	default:
		receive(&TextPlan{Name: w.TF.Target.Member, Key: key, Reused: true}, digest.Value{})
	}
}

// Size is the number of bytes that the plan holds in memory.
func (p *TextPlan) Size() int { return len(p.file) }

// Render runs terraform show in the sandbox and returns its output with known secrets
// masked. It takes no slot of the pool.
func (p *TextPlan) Render(ctx context.Context) (string, error) {
	temp, err := exec.NewTempDir(p.opener.Host.Config.TempDir, "show")
	if err != nil {
		return "", fmt.Errorf("rendering the plan of %s: %w", p.Name, err)
	}
	defer temp.Remove()
	dir := temp.Path
	o := *p.opener
	o.Host = o.Host.WithoutPool()
	w, err := o.OpenWith(ctx, engine.Target{
		Member: p.Name, Root: project.Root{Name: p.Name, Dir: ".", File: layout.ComposeDir},
		ProjectDir: dir, Worktree: dir, RunDir: dir, Credentials: p.credentials,
	}, p.engine)
	if err != nil {
		return "", err
	}
	defer w.Close()
	w.Providers.Pins = maps.Clone(p.pins)
	w.TF.Secrets.Values = p.secrets
	if err := errors.Join(w.installPinned(ctx), w.TF.Private.WriteFile(layout.SavedPlan, p.file, 0o400), safefile.Replace(w.TF.Tree, "terraform.tfvars.json", p.constants)); err != nil {
		return "", fmt.Errorf("rendering the plan of %s: %w", p.Name, err)
	}
	res, err := w.TF.Succeed(ctx, sandbox.Call{Args: []string{"show", "-no-color", filepath.Join(w.TF.Scratch, layout.SavedPlan)}, Proxies: w.Providers.SavedProxies(ctx, p.Types, nil)})
	if err != nil {
		return "", err
	}
	return string(res.Stdout), nil
}

// installPinned installs the pinned providers in an empty directory. The cache lacks those that only the state
// needs, so it may have to run init.
func (w *Workdir) installPinned(ctx context.Context) error {
	defer w.Providers.HoldCache()()
	if cached, complete := w.Providers.AllCached(); complete {
		return w.Providers.Link(cached)
	}
	text := []byte("terraform {\n  required_providers {\n")
	for i, address := range slices.Sorted(maps.Keys(w.Providers.Pins)) {
		text = fmt.Appendf(text, "    p%d = { source = %s, version = %s }\n", i, sandbox.QuoteHCL(address), sandbox.QuoteHCL(w.Providers.Pins[address].Version))
	}
	if err := safefile.Replace(w.TF.Tree, "providers.tf", append(text, "  }\n}\n"...)); err != nil {
		return err
	}
	return w.Backend.Reinit(ctx, nil)
}

// WithMemberNames replaces the generated names in the text of a group's plan with its members' names.
func (p *TextPlan) WithMemberNames(text string) string { return p.names.Replace(text) }
