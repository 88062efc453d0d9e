package cloudtest

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// serveProvider answers for the Azure providers that do not return what was written. The status is
// zero if the request is left to the general rules.
func (s *Server) serveProvider(method, at string, body digest.Value) reply {
	site, config, isConfig := strings.Cut(at, "/config/")
	live := s.resources[at]
	switch get := method == http.MethodGet; {
	case isConfig && s.resources[site].IsAbsent():
		return failure(http.StatusNotFound, "ParentResourceNotFound")
	case get && (slices.Contains([]string{"appsettings", "connectionstrings", "authsettings"}, config) || strings.Contains(at, "/accessPolicies/")):
		return reply{http.StatusMethodNotAllowed, `{"Message": "The requested resource does not support http method 'GET'."}`}
	case isConfig && path.Base(at) == "list":
		return reply{http.StatusOK, patch(parse(`{"properties": {}}`), digest.ObjectOf(rest.Fields(s.resources[path.Dir(at)]))).String()}
	case config == "appsettings" || config == "connectionstrings":
		return s.store(at, body, "{}")
	case path.Base(at) == "listSecrets":
		return reply{http.StatusOK, fmt.Sprintf(`{"value": %s}`, digest.ArrayOf(secretsOf(s.resources[path.Dir(at)])...))}
	case slices.ContainsFunc(secretsOf(body), func(secret digest.Value) bool { return secret.Len() == 1 }):
		return failure(http.StatusBadRequest, "ContainerAppSecretInvalid")
	case get && len(secretsOf(live)) > 0:
		names := secretsOf(live)
		for i, secret := range names {
			names[i] = parse(fmt.Sprintf(`{"name": %s}`, secret.Get("name")))
		}
		return reply{http.StatusOK, patch(live, parse(fmt.Sprintf(`{"properties": {"configuration": {"secrets": %s}}}`, digest.ArrayOf(names...)))).String()}
	}
	return reply{}
}

func secretsOf(app digest.Value) []digest.Value {
	return rest.Items(rest.Field(app, "properties", "configuration", "secrets"))
}

// storeSiteConfig moves a site's configuration to its children, and leaves nulls. A null changes nothing.
func (s *Server) storeSiteConfig(at string, site digest.Value) digest.Value {
	for key, v := range rest.Fields(site.Get("properties").Get("siteConfig")) {
		switch {
		case v.IsNull():
		case key == "appSettings" || key == "connectionStrings":
			settings := map[string]digest.Value{}
			for _, item := range rest.Items(v) {
				setting := item.Get("value")
				if key == "connectionStrings" {
					setting = digest.ObjectOf(map[string]digest.Value{"value": item.Get("connectionString"), "type": item.Get("type")})
				}
				settings[rest.Text(item.Get("name"))] = setting
			}
			s.resources[at+"/config/"+strings.ToLower(key)] = parse(fmt.Sprintf(`{"properties": %s}`, digest.ObjectOf(settings)))
		default:
			if key == "ipSecurityRestrictions" {
				v = digest.ArrayOf(append(rest.Items(v), parse(`{"name": "Deny all", "priority": 2147483647}`))...)
			}
			s.resources[at+"/config/web"] = patch(s.resources[at+"/config/web"], parse(fmt.Sprintf(`{"properties": {%q: %s}}`, key, v)))
		}
		site = patch(site, parse(fmt.Sprintf(`{"properties": {"siteConfig": {%q: null}}}`, key)))
	}
	return site
}
