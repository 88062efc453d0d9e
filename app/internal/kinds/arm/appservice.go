package arm

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// App Service leaves a site's configuration out of the site, and its settings out of the
// configuration. Settings are read by a "list" action, and a write replaces all of them.
var (
	siteType     = regexp.MustCompile(`(?i)^Microsoft\.Web/sites(/slots)?$`)
	configType   = regexp.MustCompile(`(?i)^Microsoft\.Web/sites(/slots)?/config$`)
	settingsName = regexp.MustCompile(`(?i)^(appSettings|connectionStrings|metadata|azureStorageAccounts)$`)
)

func (r *resource) isSettings() bool {
	return configType.MatchString(r.typ) && settingsName.MatchString(path.Base(r.id))
}

// siteConfig returns the path of a site's configuration in the resource, if it has one.
func (r *resource) siteConfig() []string {
	switch {
	case siteType.MatchString(r.typ):
		return []string{"properties", "siteConfig"}
	case configType.MatchString(r.typ) && strings.EqualFold(path.Base(r.id), "web"):
		return []string{"properties"}
	}
	return nil
}

// withSiteConfig adds to live the configuration that the template sets.
func (r *resource) withSiteConfig(ctx context.Context, live value) (value, error) {
	at := r.siteConfig()
	want, config, base := rest.Field(r.want, at...), live, path.Dir(r.id)
	if at == nil || want.Len() == 0 {
		return live, nil
	}
	if siteType.MatchString(r.typ) {
		base = r.id + "/config"
		resp, err := r.client.Get(ctx, r.url(base+"/web", r.version))
		if config = resp.Body; err != nil {
			return live, fmt.Errorf("reading the configuration of %s: %w", r.address(), err)
		}
	}
	for _, key := range want.Keys() {
		var err error
		switch field, v := append(slices.Clip(at), key), rest.Field(config, "properties", key); {
		case want.Get(key).IsNull():
		case settingsName.MatchString(key):
			if live, err = r.withSettings(ctx, live, base+"/"+strings.ToLower(key), field...); err != nil {
				return live, err
			}
		case !v.IsNull():
			live = withField(live, withoutLastRule(v, want.Get(key)), field...)
		}
	}
	return live, nil
}

// withoutLastRule drops the catch-all rule that Azure appends to access restrictions.
func withoutLastRule(live, want value) value {
	last := func(rule value) bool { return rest.Scalar(rule.Get("priority")) == "2147483647" }
	if live.Kind() != digest.Array || slices.ContainsFunc(rest.Items(want), last) {
		return live
	}
	return digest.ArrayOf(slices.DeleteFunc(rest.Items(live), last)...)
}

// withSettings reads the App Service settings that have the resource ID id, and adds them to live at a path.
func (r *resource) withSettings(ctx context.Context, live value, id string, at ...string) (value, error) {
	want := rest.Field(r.want, at...)
	resp, err := rest.Response{Status: http.StatusForbidden}, error(nil)
	if !r.denied[id] {
		resp, err = r.client.Do(ctx, rest.Request{Method: http.MethodPost, URL: r.url(id+"/list", r.version)})
	}
	switch {
	case resp.Status == http.StatusForbidden:
		r.denied[id] = true
		r.warnings = append(r.warnings, fmt.Sprintf("%s: the apply removes all %s that are not in the template. To see them, grant the plan credentials Microsoft.Web/sites/config/list/action.", r.address(), path.Base(id)))
		return withField(live, unread(want), at...), nil
	case err != nil && resp.Status != http.StatusNotFound:
		return live, fmt.Errorf("listing the %s of %s: %w", path.Base(id), r.address(), err)
	}
	r.concealed = append(r.concealed, strings.Join(at, "."))
	settings := resp.Body.Get("properties")
	if want.Kind() == digest.Array {
		settings = settingsList(settings, want)
	}
	return withField(live, settings, at...), nil
}

// settingsList returns settings in the form and order that siteConfig has in the template.
func settingsList(settings, want value) value {
	position := func(name string) int {
		return slices.IndexFunc(rest.Items(want), func(item value) bool { return rest.Text(rest.Field(item, "name")) == name })
	}
	var list []value
	for _, name := range slices.SortedStableFunc(slices.Values(settings.Keys()), func(a, b string) int { return position(a) - position(b) }) {
		item := map[string]value{"name": str(name), "value": settings.Get(name)}
		if v := item["value"]; v.Kind() == digest.Object {
			item = map[string]value{"name": str(name), "connectionString": v.Get("value"), "type": v.Get("type")}
		}
		list = append(list, digest.ObjectOf(item))
	}
	return digest.ArrayOf(list...)
}
