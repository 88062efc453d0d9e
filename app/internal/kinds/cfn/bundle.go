package cfn

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

const (
	// handlePrefix starts a child's handle, a hash of its content. Templates are compared with handles in
	// place of URLs, which differ for each change set.
	handlePrefix = "template:"
	forEach      = "Fn::ForEach::"
	fnTransform  = "Fn::Transform"
	// maxStacks is CloudFormation's limit on the resources of one nested operation.
	maxStacks = 2500
)

var errUnreadable = errors.New("name a committed file, relative to this template")

// bundle is a template with the files that it nests or includes.
type bundle struct {
	repo     fs.FS                // nil for a saved plan
	files    map[string]string    // by path, without the root
	parsed   map[string]*template // by path; nil while a file is being linked
	byHandle map[string]*template
}

func newBundle(repo fs.FS, files map[string]string) *bundle {
	return &bundle{repo: repo, files: files, parsed: map[string]*template{}, byHandle: map[string]*template{}}
}

// load parses a template, inlines its includes and replaces its children's paths by handles.
func (b *bundle) load(name, body string) (*template, error) {
	t, err := parseTemplate(name, []byte(body))
	if err != nil {
		return nil, err
	}
	b.parsed[name] = nil
	whole, err := b.inline(t, t.typed)
	if err != nil {
		return nil, err
	}
	resources, err := b.link(t, whole.Get(resourcesKey))
	if err != nil {
		return nil, err
	}
	if whole = with(whole, resourcesKey, resources); !whole.Equal(t.typed) {
		t.rewrite(longGetAtts(whole))
	}
	b.adopt(t)
	b.parsed[name] = t
	return t, nil
}

// adopt finds the children of a template by their handles.
func (b *bundle) adopt(t *template) {
	t.children = map[string]*template{}
	for id, resource := range fieldsOf(t.Get(resourcesKey)) {
		if child := b.byHandle[text(locationOf(resource))]; child != nil {
			t.children[id] = child
		}
	}
}

func (b *bundle) check() error {
	for _, name := range keysOf(b.parsed, nil) {
		if err := b.parsed[name].check(); err != nil {
			return err
		}
	}
	return nil
}

// read adds a file that t names to b.files, and returns its path.
func (b *bundle) read(t *template, relative string) (string, error) {
	name := path.Join(path.Dir(t.file), strings.ReplaceAll(relative, `\`, "/"))
	if _, known := b.files[name]; known {
		return name, nil
	}
	unreadable := userError("%s: cannot read %q; %w", t.at(path.Base(name)), relative, errUnreadable)
	if b.repo == nil || path.IsAbs(relative) {
		return "", unreadable
	}
	data, err := declare.ReadFile(b.repo, name)
	if errors.As(err, new(*engine.Told)) {
		return "", userError("%w; %w", err, errUnreadable)
	}
	if err != nil {
		return "", unreadable
	}
	b.files[name] = string(declare.UTF8(data))
	return name, nil
}

// link replaces the path in each nested stack by a handle.
func (b *bundle) link(t *template, resources value) (value, error) {
	for _, id := range resources.Keys() {
		resource := resources.Get(id)
		if strings.HasPrefix(id, forEach) && resource.Len() == 3 {
			repeated, err := b.link(t, resource.At(2))
			if err != nil {
				return resources, err
			}
			resources = with(resources, id, digest.ArrayOf(resource.At(0), resource.At(1), repeated))
		} else if relative := childPath(resource); relative != "" {
			handle, err := b.nest(t, id, relative)
			if err != nil {
				return resources, err
			}
			resources = with(resources, id, withLocation(resource, handle))
		}
	}
	return resources, nil
}

func (b *bundle) nest(t *template, id, relative string) (handle string, err error) {
	name, err := b.read(t, relative)
	if err != nil {
		return "", err
	}
	child, seen := b.parsed[name]
	if !seen {
		child, err = b.load(name, b.files[name])
	}
	switch {
	case err != nil:
		return "", err
	case child == nil:
		return "", userError("%s: %s nests %s inside itself; remove the cycle", t.at(resourcesKey, id), id, name)
	}
	t.descendants += 1 + child.descendants
	if t.descendants > maxStacks {
		return "", userError("%s nests more than %d stacks; split it into several steps", t.file, maxStacks)
	}
	handle = fmt.Sprintf("%s%x", handlePrefix, sha256.Sum256([]byte(child.typed.String())))
	b.byHandle[handle] = child
	return handle, nil
}

// inline replaces each AWS::Include of a committed file by its content. As in CloudFormation, that cannot include another.
func (b *bundle) inline(t *template, v value) (_ value, err error) {
	v = mapChildren(v, func(child value) value {
		if err == nil {
			child, err = b.inline(t, child)
		}
		return child
	})
	macro := v.Get(fnTransform)
	relative := localPath(macro.Get(parametersKey).Get("Location"))
	if err != nil || text(macro.Get("Name")) != "AWS::Include" || relative == "" {
		return v, err
	}
	name, err := b.read(t, relative)
	if err != nil {
		return v, err
	}
	t.included += len(b.files[name])
	snippet, err := parseTemplate(name, []byte(b.files[name]))
	switch {
	case err != nil:
		return v, err
	case t.included > maxUpload:
		return v, errTooLarge(t.file)
	case snippet.Kind() != digest.Object || snippet.duplicate != nil:
		return v, userError("%s cannot be included; make it a mapping with no repeated key", name)
	}
	merged := fieldsOf(v)
	delete(merged, fnTransform)
	for _, key := range snippet.Keys() {
		if !merged[key].IsAbsent() {
			return v, userError("%s: the key %q is also in %s; remove one", snippet.at(key), key, t.file)
		}
		merged[key] = snippet.typed.Get(key)
	}
	return digest.ObjectOf(merged), nil
}

// locationKey returns the property that names a nested stack's template, or "" for any other resource.
func locationKey(resource value) string {
	switch typeOf(resource) {
	case stackType:
		return "TemplateURL"
	case "AWS::Serverless::Application":
		return "Location"
	}
	return ""
}

func isNested(resource value) bool { return locationKey(resource) != "" }

func (t *template) nests() bool { return slices.ContainsFunc(items(t.Get(resourcesKey)), isNested) }

func locationOf(resource value) value { return resource.Get(propertiesKey).Get(locationKey(resource)) }

func withLocation(resource value, location string) value {
	return with(resource, propertiesKey, with(resource.Get(propertiesKey), locationKey(resource), digest.StringOf(location)))
}

// argumentsOf returns the parameters that a nested stack is given.
func argumentsOf(resource value) value { return resource.Get(propertiesKey).Get(parametersKey) }

// childPath returns the file of a nested stack, or "". CDK writes a URL, and the file in the metadata.
func childPath(resource value) string {
	metadata := resource.Get("Metadata")
	switch direct := localPath(locationOf(resource)); {
	case !isNested(resource):
		return ""
	case direct == "" && text(metadata.Get("aws:asset:property")) == locationKey(resource):
		return localPath(metadata.Get("aws:asset:path"))
	default:
		return direct
	}
}

func localPath(v value) string {
	if strings.Contains(text(v), ":") {
		return ""
	}
	return text(v)
}

// longGetAtts writes YAML's "!GetAtt A.B" as the list that transforms expect in JSON.
func longGetAtts(v value) value {
	if name, arg := function(v); name == fnGetAtt && isText(arg) {
		return call(name, listOf(strings.SplitN(text(arg), ".", 2)))
	}
	return mapChildren(v, longGetAtts)
}
