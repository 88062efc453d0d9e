package reuse

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

func hashOf(texts ...string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", texts)))
}

// refreshKey returns a key that is equal for plans which would read the same objects with the same providers.
func (r *Reuser) refreshKey(providers rootconfig.Providers) string {
	unused := func(pair string) bool {
		key, _, _ := strings.Cut(pair, "=")
		name, isVariable := strings.CutPrefix(key, "TF_VAR_")
		return isVariable && !slices.Contains(providers.Variables, name)
	}
	stored, _ := tfjson.StateDigest(r.State) // hashing a string cannot fail
	parts := []string{r.Scope, r.TF.Engine, r.TF.Target.Root.Workspace, stored.String(), providers.Text}
	for _, provider := range r.planner.Providers.Downloads() {
		parts = append(parts, provider.Name, provider.Content)
	}
	parts = slices.Concat(parts, slices.DeleteFunc(r.ownEnv(), unused), r.valuesOf(providers.Variables))
	if providers.ReadsFiles || r.unitMayConfigure() {
		parts = append(parts, r.Files)
	}
	return "refresh " + hashOf(parts...)
}

// temporaryRole has the variables of a role that Terragrunt assumes, which differ in every run.
var temporaryRole = []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"}

func isTemporary(pair string) bool {
	key, _, _ := strings.Cut(pair, "=")
	return slices.Contains(temporaryRole, key)
}

// ownEnv returns the variables that a plan gets from its root, and those that set Terraform variables.
func (r *Reuser) ownEnv() (pairs []string) {
	for _, pair := range r.TF.Env.Pairs {
		key, _, _ := strings.Cut(pair, "=")
		_, declared := r.TF.Target.Root.EnvVars[key]
		setByUnit := r.isFromUnit(pair) && !isTemporary(pair)
		if declared || setByUnit || strings.HasPrefix(key, "TF_VAR_") {
			pairs = append(pairs, r.TF.WithoutPaths(pair))
		}
	}
	slices.Sort(pairs)
	return pairs
}

func (r *Reuser) isFromUnit(pair string) bool {
	return r.unit != nil && !slices.Contains(r.unit.Env, pair)
}

// unitMayConfigure reports whether Terragrunt's files may configure a provider in a way that the root's own
// files do not show.
func (r *Reuser) unitMayConfigure() bool {
	fromAssumedRole := func(pair string) bool { return r.isFromUnit(pair) && isTemporary(pair) }
	return r.isDynamicUnit() || slices.ContainsFunc(r.TF.Env.Pairs, fromAssumedRole)
}

// valuesOf returns what the variable files and the step assign to some variables.
func (r *Reuser) valuesOf(variables []string) (values []string) {
	if len(variables) == 0 {
		return nil
	}
	for _, tree := range []fs.FS{r.TF.Base.FS(), r.TF.Tree.FS()} { // generated files are only in the worktree
		names, _ := tffiles.Names(tree, filepath.ToSlash(r.TF.Rel))
		for _, name := range slices.Concat(tffiles.VarFiles(names), r.TF.VarFiles()) {
			text, _ := tffiles.Read(tree, filepath.ToSlash(filepath.Join(r.TF.Rel, name))) // the plan reports a failure
			values = append(values, rootconfig.Assignments(name, text, variables))
		}
	}
	for _, name := range variables {
		values = append(values, r.TF.Target.Vars[name].String())
	}
	return values
}

// planKey returns a key that is equal for plans which differ only in what they read from the cloud and from
// remote states.
func (r *Reuser) planKey(p engine.Planned, modules rootconfig.Modules, downloads []plans.Download) string {
	t := r.TF.Target
	root := t.Root
	root.Line = 0
	root.Order = 0
	root.Parallelism = 0
	root.Origin = project.Origin{}
	settings, _ := json.Marshal(root) //nolint:errchkjson // it has only text, and Vars is left out
	parts := []string{
		r.key, t.Reuse.Source, t.Member, string(settings), p.State, t.CheckoutName, digest.ObjectOf(t.Vars).String(),
		digest.ArrayOf(t.Secrets...).String(), fmt.Sprintf("%q", slices.Sorted(slices.Values(secrets.RepeatsFor(t)))),
		fmt.Sprintf("%q %v %q %v %+v", t.DifferingVars, t.OtherIdentity, t.SameIdentityIn, r.planner.Backend.NewWorkspace, downloads),
	}
	parts = append(parts, fmt.Sprint(t.Inflow), t.CompareKey.ID())
	parts = append(parts, r.ownEnv()...)
	for _, key := range slices.Sorted(maps.Keys(modules)) { // the source hash lacks the files that Terragrunt generates
		for _, file := range modules[key] {
			parts = append(parts, key, filepath.Base(file.Path), string(file.Text))
		}
	}
	for _, c := range t.Checks {
		parts = append(parts, fmt.Sprint(c.Key(), c.Replaced, c.Err))
	}
	for _, o := range t.Overlays {
		parts = append(parts, fmt.Sprint(o.Blocks, o.Empty, o.Outputs))
	}
	return "plan " + hashOf(parts...)
}

// isDynamicUnit reports whether the root is a Terragrunt unit whose result can depend on more than its files.
func (r *Reuser) isDynamicUnit() bool { return r.unit != nil && !r.TF.Target.PlainUnit }
