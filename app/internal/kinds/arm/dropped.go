package arm

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// merging matches the providers whose PUT keeps the fields that it omits.
var merging = regexp.MustCompile(`(?i)^Microsoft\.(Storage/storageAccounts|Web/sites(/slots)?(/config)?|Sql/servers(/databases)?|DocumentDB/databaseAccounts)$`)

// withoutDropped takes the fields that have left the template out of a body.
func (r *resource) withoutDropped(body value) (_ rest.Cleared, err error) {
	if r.live.Body.IsAbsent() {
		return rest.Cleared{Body: body}, nil
	}
	cleared := r.past.Clear(dialect, strings.ToLower(r.id), r.want, body, func(f rest.Dropped) rest.Fate {
		if !r.isChildList(f) {
			return r.fate(f)
		}
		kept, problem := r.keptChildren(f)
		err = cmp.Or(err, problem)
		return rest.Fate{Reset: kept, Stays: hasUnknown(f.Was) && kept.Len() > 0 && kept.Len() == f.Live.Len()}
	})
	return cleared, err
}

// fate says what happens to a field that the template no longer sets: it is removed, is reset or stays.
func (r *resource) fate(f rest.Dropped) rest.Fate {
	at := strings.ToLower(f.Path)
	top := at[:strings.IndexAny(at+".", ".[")]
	unchanged := rest.Fate{Reset: f.Live}
	switch {
	case blank(f.Was):
		return unchanged
	case at == "tags" || at == "properties":
		return rest.Fate{ByField: true}
	case top == "tags" || r.isSettings() || strings.Contains(at, "[") && !r.writeOnly: // a write replaces these whole
		return rest.Fate{}
	case f.Live.IsNull():
		return rest.Fate{Stays: r.mayBeUnread(at)}
	case blank(f.Live), at == "identity" && strings.EqualFold(rest.Text(f.Live.Get("type")), "none"):
		return unchanged
	case at == "identity":
		return rest.Fate{Reset: withField(value{}, str("None"), "type")}
	case top != "properties": // such a field is required, or fixed at creation
		return rest.Fate{Stays: true}
	case !merging.MatchString(r.typ):
		return rest.Fate{}
	case f.Live.Kind() == digest.Array:
		return rest.Fate{Reset: digest.ArrayOf()}
	}
	return rest.Fate{Stays: true}
}

// mayBeUnread reports whether a field that the body to write lacks may still be set in Azure.
func (r *resource) mayBeUnread(at string) bool {
	config := strings.ToLower(strings.Join(r.siteConfig(), "."))
	return r.writeOnly || config != "" && strings.HasPrefix(at, config) || unreturned.MatchString(at)
}

var unreturned = regexp.MustCompile(`(password|secret|key|protectedsettings|customdata)$`)

// isChildList reports whether a field is a list such as a network's subnets, which others may add to.
func (r *resource) isChildList(f rest.Dropped) bool {
	return strings.Count(f.Path, ".") == 1 && f.Live.Kind() == digest.Array && f.Live.Len() > 0 &&
		!slices.ContainsFunc(rest.Items(f.Live), func(item value) bool { return item.Get("name").IsNull() })
}

// keptChildren returns the live items to keep of a list that has left the template: those that the template never had,
// and those that a step now declares as resources of their own.
func (r *resource) keptChildren(f rest.Dropped) (value, error) {
	_, property, _ := strings.Cut(f.Path, ".")
	var kept []value
	for _, item := range rest.Items(f.Live) {
		name := rest.Text(item.Get("name"))
		if !slices.ContainsFunc(rest.Items(f.Was), func(was value) bool { return strings.EqualFold(rest.Text(rest.Field(was, "name")), name) }) {
			kept = append(kept, item)
			continue
		}
		holder, _, err := r.past.Holder(strings.ToLower(r.id + "/" + childType(property) + "/" + name))
		if err != nil {
			return f.Live, err
		}
		if holder != "" {
			kept = append(kept, item)
		}
	}
	return digest.ArrayOf(kept...), nil
}

// warnOfDefaults names the removals whose result only the provider knows.
func (r *resource) warnOfDefaults() {
	var paths []string
	for _, a := range r.dropped.Attributes {
		if a.After.IsAbsent() && !strings.HasPrefix(a.Path, "tags") {
			paths = append(paths, a.Path)
		}
	}
	if len(paths) > 0 {
		r.warn(fmt.Sprintf("%s is written without %s. Most providers then use their default, but some keep the value. To be sure, set the value that you want.", r.address(), strings.Join(paths, ", ")))
	}
}

// warnOfAccess says that access policies outlive the resource that added them.
func (r *resource) warnOfAccess() {
	if !r.isAccessPolicy() || r.repeat > 0 || !strings.EqualFold(path.Base(r.id), "add") || r.past.Fields(strings.ToLower(r.id)).IsAbsent() {
		return
	}
	r.warn(r.address() + " only adds, so any policy or permission that has left properties.accessPolicies stays; take it away with accessPolicies/remove.")
}
