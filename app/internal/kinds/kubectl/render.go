package kubectl

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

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
				c.warn(o.address() + " is a Helm hook (" + hook + "). It is applied as an ordinary object, in file order.")
			case hook != "":
				return nil, userError("%s: %s is a Helm %s hook, and would run now; remove it, or render with helm template --no-hooks", doc.position, o.address(), hook)
			}
			objects = append(objects, o)
		}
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
