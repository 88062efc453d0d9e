package kubectl

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/identity"
	"github.com/chant-bot/chant/app/internal/kinds/planfile"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// plan is the saved plan.
type plan struct {
	step
	Server   string        `json:"server"`
	Objects  []object      `json:"objects"`
	Digest   digest.Digest `json:"digest"`
	Upstream []string      `json:"upstream"` // sensitive outputs that the step reads
	// Unlisted is each "namespace/resource" that the plan credentials could not list. The
	// apply skips them too, or it would find deletions that no plan can show.
	Unlisted []string `json:"unlisted"`
}

// Plan implements kinds.Driver.
func (d driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (planned engine.Planned, err error) {
	p := &plan{Upstream: scalars(digest.ArrayOf(t.Secrets...))}
	src, err := p.read(t)
	if err == nil {
		err = d.connect(ctx, t, p, sink, func(c *client) error {
			planned, err = c.plan(ctx, t, p, src)
			return err
		})
	}
	return planned, p.masked(err)
}

func (p *plan) masked(err error) error {
	if told := new(engine.Told); errors.As(err, &told) && exec.Mask(err.Error(), p.Upstream) != err.Error() {
		return userError("%s", exec.Mask(err.Error(), p.Upstream))
	}
	return err
}

func (p *plan) read(t engine.Target) (*source, error) {
	projectDir, err := filepath.Rel(t.Worktree, t.ProjectDir)
	if err != nil {
		return nil, err
	}
	repo, err := os.OpenRoot(cmp.Or(t.Base, t.Worktree))
	if err != nil {
		return nil, err
	}
	defer repo.Close()
	if p.step, err = stepOf(t, repo.FS(), projectDir); err != nil {
		return nil, err
	}
	return readSource(repo.FS(), projectDir, p.Manifest)
}

func (c *client) plan(ctx context.Context, t engine.Target, p *plan, src *source) (engine.Planned, error) {
	p.Server = c.server
	c.log("Planning " + src.path + " on " + c.server)
	for _, warning := range src.warnings {
		c.warn(warning)
	}
	var err error
	if p.Objects, err = c.render(ctx, src, p.Stack); err != nil {
		return engine.Planned{}, err
	}
	all, err := c.compare(ctx, p)
	if err != nil {
		return engine.Planned{}, err
	}
	if p.Digest, err = digestOf(p, all); err != nil {
		return engine.Planned{}, err
	}
	planned := engine.Planned{
		Target: t, NoChanges: unchanged(all), Warnings: c.warnings,
		// The manifest's path is included because an upstream output may choose it.
		Engine: exec.Mask(strings.Join([]string{"kubectl", c.server, c.namespace, src.path}, " "), p.Upstream),
		State:  strings.Join([]string{"kubectl", c.server, c.namespace, p.Stack}, " "),
	}
	planned.Part.Member = changeset.Member{Member: t.Member, Planner: planner, Lexicon: lexicon, Status: changeset.Planned, PlanDigest: &p.Digest}
	for _, ch := range all {
		e := ch.entry(t.Member, len(t.Secrets) > 0)
		planned.Part.Entries = append(planned.Part.Entries, e)
		identity.Add(&planned.Details, e, ch.redacted(ch.identity, len(t.Secrets) > 0))
		c.log(string(e.Action) + " " + e.Address)
		for _, a := range e.Attributes {
			for _, line := range changes.Attribute(a) {
				c.log("  " + line.String())
			}
		}
	}
	err = planfile.Save(&planned, p)
	return planned, err
}

// render returns the manifest's objects in file order.
func (c *client) render(ctx context.Context, src *source, stack string) ([]object, error) {
	if src.kustomize {
		rendered, err := c.kustomize(ctx, src)
		if err != nil {
			return nil, err
		}
		src = &source{path: src.path, files: map[string][]byte{src.path + " (rendered)": rendered}}
	}
	var objects []object
	for _, name := range src.names() {
		docs, err := parseDocuments(name, src.files[name])
		if err != nil {
			return nil, err
		}
		for _, doc := range docs {
			o, err := newObject(doc, stack)
			if err != nil {
				return nil, err
			}
			switch hook := strings.ToLower(text(o.Value, "metadata", "annotations", "helm.sh/hook")); {
			case strings.Contains(hook, "-install") || strings.Contains(hook, "-upgrade"):
				c.warn(o.address() + " is a Helm hook (" + hook + "). It is applied as an ordinary object, and nothing waits for it.")
			case hook != "":
				return nil, userError("%s: %s is a Helm %s hook, and would run now; remove it, or render with helm template --no-hooks", doc.position, o.address(), hook)
			}
			objects = append(objects, o)
		}
	}
	if len(objects) == 0 {
		return nil, userError(`%s has no Kubernetes objects; correct "manifest" or remove the step`, src.path)
	}
	return objects, nil
}

// kustomize renders a copy of the inputs, so that it cannot use a file outside the source hash.
func (c *client) kustomize(ctx context.Context, src *source) ([]byte, error) {
	known := c.secrets
	defer func() { c.secrets = known }()
	c.secrets = slices.Concat(known, src.secrets)
	for name, data := range src.files {
		if _, err := c.write(path.Join("repo", name), data); err != nil {
			return nil, err
		}
		docs, _ := parseDocuments(name, data) // a generator's file need not be YAML
		for _, doc := range docs {
			c.secrets = append(c.secrets, object{doc.Value}.secrets()...)
		}
	}
	res, err := c.run(ctx, nil, "kustomize", filepath.Join(c.dir, "repo", src.path))
	return res.Stdout, err
}
