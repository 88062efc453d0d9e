package gcp

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// convert sets the object's body.
func (d *deployment) convert(o *object) error {
	o.body = digest.ObjectOf(nil)
	for _, f := range fields(o.node.Get("metadata").Get("labels")) {
		if f.Value.Kind != project.String {
			return problem(f.Value, "a label must be a string; quote it")
		}
		if !strings.Contains(f.Name, "/") && o.kind != "IAMServiceAccount" { // labels with "/" are only for Kubernetes
			o.body = set(o.body, []string{"labels", f.Name}, nil, digest.StringOf(f.Value.Text))
		}
	}
	for _, f := range fields(o.node.Get("spec")) {
		if f.Name == "resourceID" || f.Name == "projectRef" || f.Name == "location" && o.location != "" {
			continue
		}
		if err := d.field(o, f.Value, f.Name, nil); err != nil {
			return err
		}
	}
	return nil
}

func (d *deployment) field(o *object, n *project.Node, field string, indexes []int) error {
	to, inner := o.lookup(field)
	if inner && n.Kind == project.Array && len(n.Items) == 0 {
		to = strings.Replace(field, "lifecycleRule", "lifecycle.rule", 1)
	}
	if to != "" {
		v, err := d.value(o, n, field[strings.LastIndex(field, ".")+1:])
		o.body = set(o.body, strings.Split(strings.ReplaceAll(to, "[]", ".[]"), "."), indexes, v)
		return err
	}
	if !inner || n.Kind != project.Object && n.Kind != project.Array {
		return problem(n, fmt.Sprintf("spec.%s of %s is not supported in this form; correct or remove it", field, o.kind))
	}
	var err error
	for i, item := range n.Items {
		err = cmp.Or(err, d.field(o, item, field+"[]", append(slices.Clip(indexes), i)))
	}
	for _, f := range n.Fields {
		err = cmp.Or(err, d.field(o, f.Value, field+"."+f.Name, indexes))
	}
	return err
}

func (d *deployment) value(o *object, n *project.Node, name string) (digest.Value, error) {
	switch {
	case strings.HasSuffix(name, "Ref"), name == "instances[]":
		id, err := d.reference(o, n, name)
		return digest.StringOf(id), err
	case name == "withState":
		v, known := map[string]digest.Value{"LIVE": digest.BoolOf(true), "ARCHIVED": digest.BoolOf(false), "ANY": {}}[n.Text]
		if !known {
			return v, problem(n, "withState must be LIVE, ARCHIVED or ANY")
		}
		return v, nil
	case name == "automatic" && n.Kind == project.Bool && !n.Bool:
		return digest.Value{}, nil
	case name == "automatic" && n.Bool, name == "expirationPolicy" && n.Get("ttl") != nil && text(n.Get("ttl")) == "":
		return digest.ObjectOf(nil), nil
	}
	return n.ToValue()
}

func (d *deployment) reference(o *object, n *project.Node, field string) (string, error) {
	kind, external := referenced[field], text(n.Get("external"))
	switch {
	case kind == "PubSubTopic" && identifier.MatchString(external):
		return "projects/" + o.project + "/topics/" + external, nil
	case external != "":
		return external, nil
	case kind == "":
		return "", problem(n, field+` refers to a kind that chant does not deploy; replace "name" with "external" and the resource's full name`)
	}
	found := slices.DeleteFunc(slices.Clone(d.objects), func(other *object) bool { return other.kind != kind || other.key != text(n.Get("name")) })
	if len(found) != 1 {
		return "", problem(n, field+` names no single object of this manifest; give the resource's full name in "external"`)
	}
	id := strings.TrimPrefix(found[0].fill(found[0].path), "v1/")
	if kind == "IAMServiceAccount" {
		id = path.Base(id)
	}
	return id, nil
}

// set returns into with v at a path. Each [] in the path takes the next index.
func set(into digest.Value, at []string, indexes []int, v digest.Value) digest.Value {
	if len(at) == 0 {
		return v
	}
	key, below := at[0], slices.Clone(at[1:])
	if key != "[]" || len(indexes) == 0 {
		object := rest.Fields(into)
		object[key] = set(object[key], below, indexes, v)
		return digest.ObjectOf(object)
	}
	items := rest.Items(into)
	for len(items) <= indexes[0] {
		items = append(items, digest.ObjectOf(nil))
	}
	items[indexes[0]] = set(items[indexes[0]], below, indexes[1:], v)
	return digest.ArrayOf(items...)
}
