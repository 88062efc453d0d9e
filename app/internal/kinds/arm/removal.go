package arm

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/changeset"
)

// Azure does not say which fields are defaults or read-only, so a field that no version of the
// template has set is removed only where it is known to be neither.
var (
	networkType = regexp.MustCompile(`(?i)^Microsoft\.Network/(networkInterfaces|virtualNetworks(/subnets)?)$`)
	networkLink = regexp.MustCompile(`^(publicipaddress|networksecuritygroup|routetable|natgateway|serviceendpoints|delegations|applicationsecuritygroups|\w+backendaddresspools|loadbalancerinboundnatrules)$`)
	// alternatives are fields that exclude each other.
	alternatives = [][]string{
		{"value", "secretref", "securevalue", "keyvaulturl"},
		{"addressprefix", "addressprefixes"},
		{"sourceaddressprefix", "sourceaddressprefixes", "sourceapplicationsecuritygroups"},
		{"destinationaddressprefix", "destinationaddressprefixes", "destinationapplicationsecuritygroups"},
		{"sourceportrange", "sourceportranges"},
		{"destinationportrange", "destinationportranges"},
	}
)

func blank(v value) bool {
	return v.IsNull() || slices.Contains([]string{`""`, "[]", "{}"}, v.String())
}

// removes implements rest.Dialect.Removes.
func (r *resource) removes(at, key string, want, live value) bool {
	at, key = strings.ToLower(at), strings.ToLower(key)
	null, config := !rest.Field(want, key).IsAbsent(), strings.ToLower(strings.Join(r.siteConfig(), "."))
	switch {
	case at == "tags":
		return null || !strings.HasPrefix(key, "hidden-") // Azure adds the hidden-* tags itself
	case at == "identity.userassignedidentities", at == "properties" && r.isSettings(), at == config+".azurestorageaccounts":
		return true
	case blank(live), at == "" && (key == "location" || key == "identity"):
		return false
	case config != "" && (at == config || at+"."+key == config): // App Service ignores a null here
		return false
	case null, at == "identity" && key == "userassignedidentities", networkType.MatchString(r.typ) && networkLink.MatchString(key):
		return true
	}
	return slices.ContainsFunc(alternatives, func(group []string) bool {
		return slices.Contains(group, key) && slices.ContainsFunc(group, func(other string) bool { return !blank(rest.Field(want, other)) })
	})
}

// withoutIdentity turns a null identity into one of type None, because some providers keep an identity that a write
// omits.
func withoutIdentity(want, live value) value {
	if rest.Field(want, "identity").String() != "null" || live.Get("identity").IsNull() {
		return want
	}
	return withField(want, str("None"), "identity", "type")
}

// overwritten reports whether its parent's write changes the resource, as a network's list of
// subnets does. The resource then has to be written again.
func (r *resource) overwritten() bool {
	collection, name := path.Base(path.Dir(r.id)), path.Base(r.id)
	inline := []string{"properties." + collection, fmt.Sprintf("properties.%s[%q]", collection, name)}
	if r.isSettings() {
		inline[1] = "properties.siteConfig." + name
	} else if len(r.siteConfig()) == 1 {
		inline[1] = "properties.siteConfig"
	}
	return slices.ContainsFunc(r.resources, func(parent *resource) bool {
		return parent.change != nil && parent.contains(r.id) && slices.ContainsFunc(parent.change.Attributes, func(a changeset.Attribute) bool {
			return strings.EqualFold(a.Path, inline[0]) || strings.HasPrefix(strings.ToLower(a.Path), strings.ToLower(inline[1]))
		})
	})
}

// checkDetached fails if Azure ignored the removal of a link to another resource. Any other field
// that comes back may be a default.
func (r *resource) checkDetached(ctx context.Context) error {
	detaches := func(a changeset.Attribute) bool {
		return a.After.IsAbsent() && strings.Contains(a.Path+a.Before.String(), "/subscriptions/")
	}
	if !slices.ContainsFunc(r.change.Attributes, detaches) {
		return nil
	}
	_, left, err := r.compare(ctx)
	if i := slices.IndexFunc(left, detaches); i >= 0 {
		return fmt.Errorf("the provider did not remove %s; set it to an empty value, or remove it by hand", left[i].Path)
	}
	return err
}

// unmanaged lists the fields that a write preserves although the template does not set them.
func (r *resource) unmanaged(body value) (paths []string) {
	_, extra := dialect.Merge(body, r.want)
	for _, a := range extra {
		if !blank(a.After) && !generated.MatchString(a.Path) {
			paths = append(paths, a.Path)
		}
	}
	return paths
}

var generated = regexp.MustCompile(`^location$|\.(provisioningState|etag|resourceGuid|principalId|clientId|tenantId)$|\]\.(id|type)$`)
