package doctor

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// serverEnvs are the environments that the server plans and applies itself.
func (r *repository) serverEnvs() []project.Env {
	return slices.DeleteFunc(slices.Clone(r.envs()), project.Env.InCI)
}

func (r *repository) allInCI() snippet.Block {
	var names []string
	for _, env := range r.serverEnvs() {
		names = append(names, env.Name)
	}
	return snippet.In(r.workspace.Declaration.File, snippet.EachEnv(names, snippet.Set("execution", snippet.Text("ci"))))
}

func (r *repository) planners(ctx context.Context) (out []finding) {
	if len(r.serverEnvs()) == 0 {
		return []finding{unchecked("every environment runs in CI, with the planners installed there")}
	}
	if !slices.ContainsFunc(r.serverEnvs(), func(env project.Env) bool { return r.Config.Runs(r.listed, env.Name) }) {
		return []finding{r.elsewhere(r.serverEnvs()[0])}
	}
	engines := map[string]bool{}
	for _, p := range r.workspace.Projects {
		if len(p.Roots) > 0 && r.Config.Terraform == "none" {
			return []finding{failed("the server has the setting terraform: none").fixBy("install terraform or tofu and name it in %s, or %s", r.file.Name(), r.allInCI().Add())}
		}
		binary := ""
		if p.Config != nil && p.Config.Terraform != nil {
			binary = p.Config.Terraform.Binary
		}
		installed := terraform.NewInstalled(r.Planner(binary))
		for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
			root := p.Roots[name]
			engine, err := installed.Engine(ctx, root, r.checkout, p.Dir)
			switch {
			case err == nil:
				engines[engine] = true
			case r.Config.TerraformDownload && errors.Is(err, terraform.ErrNotInstalled):
				out = append(out, unchecked("root %s needs a version that the server will download at its first plan", name))
			default:
				out = append(out, failed("%v", err).fixBy("install a matching version, or change the root's requirement"))
			}
			if _, err := os.Lstat(filepath.Join(r.checkout, p.Dir, root.Dir, "terragrunt.hcl")); err == nil {
				if _, err := exec.LookPath("terragrunt"); err != nil {
					out = append(out, failed("root %s is a Terragrunt unit, and terragrunt is not on PATH", name).fixBy("install Terragrunt 1.0 or later"))
				}
			}
		}
	}
	switch {
	case len(out) > 0:
		return out
	case len(engines) == 0:
		return []finding{passed("there are no Terraform roots")}
	}
	return []finding{passed("every root has its version: %s", strings.Join(slices.Sorted(maps.Keys(engines)), ", "))}
}

// credentials loads each set as a run would, which runs its command. It reports only their sizes.
func (r *repository) credentials(ctx context.Context) (out []finding) {
	for _, env := range r.serverEnvs() {
		if !r.Config.Runs(r.listed, env.Name) {
			out = append(out, r.elsewhere(env))
			continue
		}
		out = append(out, r.credentialsEntry(ctx, env, "")...)
		for _, e := range r.Config.EntriesOf(r.listed, env.Name) {
			if e.Name != "" {
				out = append(out, r.credentialsEntry(ctx, env, e.Name)...)
			}
		}
	}
	if len(out) == 0 {
		return []finding{unchecked("every environment runs in CI, with the credentials stored there")}
	}
	return out
}

func (r *repository) credentialsEntry(ctx context.Context, env project.Env, entry string) []finding {
	what := env.Name
	if entry != "" {
		what = "the entry " + entry + " of " + env.Name
	}
	plan, planErr := r.Credentials(ctx, stage.Access{Repo: r.listed, Env: env.Name, Entry: entry, Kind: stage.ForPlan})
	apply, applyErr := r.Credentials(ctx, stage.Access{Repo: r.listed, Env: env.Name, Entry: entry, Kind: stage.ForApply})
	r.loaded = append(r.loaded, plan, apply)
	return append([]finding{r.judgeSets(env, entry, what, plan, apply, errors.Join(planErr, applyErr))}, r.azureKeys(what, plan)...)
}

func (r *repository) judgeSets(env project.Env, entry, what string, plan, apply []string, err error) finding {
	switch {
	case err != nil:
		return failed("%s: %v", what, err).fixBy("correct that file, command or setting")
	case len(plan)+len(apply) == 0:
		return r.lacking(warning("%s has none, so providers and backends get none", what), env, entry)
	case len(plan) == 0 || len(apply) == 0 && env.ApplyOnMerge:
		return r.lacking(warning("%s has them for only one of plan and apply", what), env, entry)
	case slices.Equal(slices.Sorted(slices.Values(plan)), slices.Sorted(slices.Values(apply))):
		return warning("%s uses the same ones to plan and apply, so pull request code gets them", what).fixBy("give plan a read-only identity")
	default:
		return passed("%s loads; variables for plan: %d, for apply: %d", what, len(plan), len(apply))
	}
}
