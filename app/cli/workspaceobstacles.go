package cli

import (
	"cmp"
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/workspacecheck"
	"github.com/chant-bot/chant/app/internal/repository"
)

// obstacles reports what can never deploy. None is an error unless the declaration's "checks" say so.
func (w *generatedFiles) obstacles(ctx context.Context, checkout *repository.Checkout) (findings []finding) {
	search := workspacecheck.Search{
		Checkout: checkout, Envs: w.Declaration.Envs(defaultEnv), Kinds: w.host.newStage().Kinds, Pipelines: w.pipelines(), Environ: w.host.Environ,
	}
	all, err := search.Find(ctx)
	if err != nil {
		return []finding{{Check: "roots", Severity: "warning", Path: w.Declaration.File, Message: "cannot tell whether everything can deploy: " + err.Error()}}
	}
	for _, f := range all {
		severity := cmp.Or(w.Severity[f.Check], "warning")
		if severity == "off" {
			continue
		}
		if f.Info {
			severity = "info"
		}
		projectName := cmp.Or(f.Project, w.projectAt(".").Name)
		findings = append(findings, finding{Check: f.Check, Severity: severity, Project: projectName, Path: f.File, Message: f.Message, Suppressed: w.Suppress[projectName][f.Check]})
	}
	return findings
}

// pipelines returns the environments that have a generated pipeline, with true if it applies.
func (w *generatedFiles) pipelines() map[string]bool {
	applies := map[string]bool{}
	for _, g := range w.Generated {
		if result, err := w.rebuild(g); err == nil && result != nil {
			applies[result.Env] = applies[result.Env] || strings.Contains(g.Generator, "--apply-on-merge")
		}
	}
	return applies
}
