package kubectl

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

const (
	managedByLabel = "app.kubernetes.io/managed-by"
	stackLabel     = "chant.intentius.io/stack"
	lastApplied    = "kubectl.kubernetes.io/last-applied-configuration"

	jobType   = "Job.batch"
	crdType   = "CustomResourceDefinition.apiextensions.k8s.io"
	rbacGroup = ".rbac.authorization.k8s.io"
)

// object is a Kubernetes object.
type object struct{ digest.Value }

func (o object) meta(field string) string { return text(o.Value, "metadata", field) }

// typ is "Kind.group", or "Kind" in the core group.
func (o object) typ() string { return qualify(text(o.Value, "kind"), text(o.Value, "apiVersion")) }

func qualify(name, apiVersion string) string {
	if group, _, ok := strings.Cut(apiVersion, "/"); ok {
		return name + "." + group
	}
	return name
}

func (o object) address() string { return address(o.typ(), o.meta("namespace"), o.meta("name")) }

func address(typ, namespace, name string) string {
	if namespace == "" {
		return typ + "/" + name
	}
	return typ + "/" + namespace + "/" + name
}

func (o object) withMeta(replace fields) object {
	return object{with(o.Value, fields{"metadata": with(o.Get("metadata"), replace)})}
}

func (o object) stack() string { return text(o.Value, "metadata", "labels", stackLabel) }

func (o object) terminating() bool { return o.meta("deletionTimestamp") != "" }

// reference keeps only what names the object.
func (o object) reference() object {
	meta := o.Get("metadata")
	named := object{digest.ObjectOf(fields{"apiVersion": o.Get("apiVersion"), "kind": o.Get("kind")})}
	return named.withMeta(fields{"name": meta.Get("name"), "namespace": meta.Get("namespace")})
}

func byAddress(objects []object) map[string]object {
	index := map[string]object{}
	for _, o := range objects {
		index[o.address()] = o
	}
	return index
}

// normalized drops the fields that the server generates.
func (o object) normalized() object {
	annotations := o.Get("metadata").Get("annotations")
	if annotations.Kind() == digest.Object {
		if annotations = with(annotations, fields{lastApplied: {}}); annotations.Len() == 0 {
			annotations = digest.Value{}
		}
	}
	return object{with(o.Value, fields{"status": {}})}.withMeta(fields{
		"uid": {}, "resourceVersion": {}, "generation": {}, "creationTimestamp": {}, "managedFields": {}, "selfLink": {},
		"annotations": annotations,
	})
}

// appliedBy reports whether a field manager has applied the object. Labels would not tell, because controllers copy them
// to other objects.
func (o object) appliedBy(manager string) bool {
	return slices.ContainsFunc(items(o.Get("metadata").Get("managedFields")), func(m digest.Value) bool {
		return text(m, "manager") == manager && text(m, "operation") == "Apply"
	})
}

// secrets returns a Secret's values, encoded and decoded.
func (o object) secrets() []string {
	if text(o.Value, "kind") != "Secret" {
		return nil
	}
	values := scalars(o.Get("stringData"))
	for _, encoded := range scalars(o.Get("data")) {
		decoded, _ := base64.StdEncoding.DecodeString(encoded) // the server reports bad encoding
		values = append(values, encoded, strings.TrimSpace(string(decoded)))
	}
	return values
}

// newObject validates a document and labels it with its stack.
func newObject(doc document, stack string) (object, error) {
	for _, field := range []string{"apiVersion", "kind", "metadata.name"} {
		if text(doc.Value, strings.Split(field, ".")...) == "" {
			return object{}, userError("%s: %s must be set to a string", doc.position, field)
		}
	}
	labels, namespace := doc.Get("metadata").Get("labels"), doc.Get("metadata").Get("namespace")
	switch {
	case !isMap(labels):
		return object{}, userError("%s: metadata.labels must be a map", doc.position)
	case !namespace.IsNull() && namespace.Kind() != digest.String:
		return object{}, userError("%s: metadata.namespace must be a string; put it in quotes", doc.position)
	}
	labels = with(labels, fields{stackLabel: digest.StringOf(stack)})
	o := object{doc.Value}.normalized().withMeta(fields{"labels": labels})
	plain := o.Get("stringData")
	if o.typ() != "Secret" || plain.IsNull() {
		return o, nil
	}
	if !isMap(plain) || !isMap(o.Get("data")) {
		return object{}, userError("%s: data and stringData must be maps", doc.position)
	}
	// Server-side apply never removes a key that was written through stringData.
	encoded := fields{}
	for i, key := range plain.Keys() {
		value, ok := plain.At(i).Text()
		if !ok && !plain.At(i).IsNull() {
			return object{}, userError("%s: stringData.%s must be a string; put it in quotes", doc.position, key)
		}
		encoded[key] = digest.StringOf(base64.StdEncoding.EncodeToString([]byte(value)))
	}
	return object{with(o.Value, fields{"stringData": {}, "data": with(o.Get("data"), encoded)})}, nil
}

func isMap(v digest.Value) bool { return v.IsNull() || v.Kind() == digest.Object }
