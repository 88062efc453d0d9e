package arm

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

func (r *resource) refresh(ctx context.Context) (err error) {
	if r.unnamed {
		return nil
	}
	r.writeOnly = r.isSettings() || r.isAccessPolicy()
	if !r.writeOnly {
		r.live, err = r.client.Get(ctx, r.url(r.id, r.version))
		r.writeOnly = r.live.Status == http.StatusMethodNotAllowed && strings.Contains(r.name, "/")
	}
	if r.writeOnly { // it has no GET, so assume that it exists if its parent does
		r.live, err = r.client.Get(ctx, r.url(path.Dir(path.Dir(r.id)), r.version))
		r.live = rest.Response{Body: when(!r.live.Body.IsAbsent(), digest.ObjectOf(map[string]value{"id": str(r.id)}))}
	}
	if err != nil {
		return at(r.node, fmt.Errorf("reading %s: %w", r.address(), err))
	}
	return nil
}

// current returns the fields to compare with the template, including those that a GET leaves out.
func (r *resource) current(ctx context.Context) (value, error) {
	fields := rest.Fields(r.live.Body)
	for _, readOnly := range []string{"id", "name", "type", "etag", "systemData", "resources"} {
		delete(fields, readOnly)
	}
	switch live := digest.ObjectOf(fields); {
	case r.live.Body.IsAbsent():
		return live, nil
	case r.isSettings(): // Azure stores only the properties of settings
		return r.withSettings(ctx, r.want, r.id, "properties")
	case r.writeOnly:
		r.warnings = append(r.warnings, r.address()+" cannot be read, so every apply writes it, and the plan cannot show what it replaces.")
		return withField(live, unread(rest.Field(r.want, "properties")), "properties"), nil
	default:
		return r.withSiteConfig(ctx, live)
	}
}

// unread returns a stand-in for a live value that cannot be read. It always differs from want, even if that is empty, so
// that the plan shows a change.
func unread(want value) value {
	_, changes := dialect.Merge(withField(value{}, want, "properties"), value{})
	return when(len(changes) == 0 && !want.IsNull(), str("(not readable)"))
}

// withField returns a copy of an object with the field at a path replaced, whatever its case.
func withField(object, v value, at ...string) value {
	if len(at) == 0 {
		return v
	}
	fields, key := rest.Fields(object), at[0]
	if i := slices.IndexFunc(object.Keys(), func(k string) bool { return strings.EqualFold(k, key) }); i >= 0 {
		key = object.Keys()[i]
	}
	fields[key] = withField(fields[key], v, at[1:]...)
	return digest.ObjectOf(fields)
}

// withSecrets completes a body for Container Apps, which returns secrets without values and
// refuses to take them back so.
func (r *resource) withSecrets(ctx context.Context, body value) (value, error) {
	at := []string{"properties", "configuration", "secrets"}
	if strings.HasSuffix(strings.ToLower(r.typ), "/daprcomponents") {
		at = []string{"properties", "secrets"}
	}
	secrets := rest.Items(rest.Field(body, at...))
	bare := func(s value) bool { return rest.Field(s, "value").IsNull() && blank(rest.Field(s, "keyVaultUrl")) }
	if !strings.HasPrefix(strings.ToLower(r.typ), "microsoft.app/") || r.live.Body.IsAbsent() || !slices.ContainsFunc(secrets, bare) {
		return body, nil
	}
	resp, err := r.client.Do(ctx, rest.Request{Method: http.MethodPost, URL: r.url(r.id+"/listSecrets", r.version)})
	if err != nil {
		return body, fmt.Errorf("listing its secrets, to keep them: %w", err)
	}
	for _, stored := range rest.Items(resp.Body.Get("value")) {
		if i := slices.IndexFunc(secrets, func(s value) bool { return bare(s) && s.Get("name").Equal(stored.Get("name")) }); i >= 0 {
			secrets[i] = withField(secrets[i], r.secret(stored.Get("value")), "value")
		}
	}
	return withField(body, digest.ArrayOf(secrets...), at...), nil
}
