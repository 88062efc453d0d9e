package rootstate_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/rootstate"
)

func TestTrialFiles(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ earlier, root, allRoots, want string }{
		"separate files":                 {"dev", "prod", "prod", "dev"},
		"a shared module":                {"app dev", "app prod", "app prod", "dev"},
		"and the module of another root": {"app network dev", "app", "app network", "dev"},
		"a copy of another root's":       {"app-v2", "app-v1", "app-v1 app-v2", "app-v2"},
	} {
		got := rootstate.TrialFiles(strings.Fields(tt.earlier), strings.Fields(tt.root), strings.Fields(tt.allRoots))
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %v, want %s", name, got, tt.want)
		}
	}
}

func TestTrialRoots(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ earlier, changed, root, upstream, want string }{
		"two pairs":                  {"dev-app dev-db", "prod-app prod-db", "prod-app", "", "dev-app"},
		"the trial of its upstream":  {"dev-app dev-db", "prod-app prod-db", "prod-app", "prod-db", "dev-app dev-db"},
		"a root of no pair":          {"dev-app dev-db dev-dns", "prod-app prod-db", "prod-app", "", "dev-app dev-dns"},
		"no counterpart":             {"dev-db", "prod-app prod-db", "prod-app", "", "dev-db"},
		"names that say nothing":     {"a b", "c d", "c", "", "a b"},
		"regions":                    {"stg/eu/app stg/eu/db", "live/eu/app live/eu/db", "live/eu/app", "", "stg/eu/app"},
		"only a region in common":    {"stg/eu/db", "live/eu/app live/eu/db", "live/eu/app", "", "stg/eu/db"},
		"one trial for two tenants":  {"dev-app dev-db", "prod-app-a prod-app-b prod-db", "prod-app-b", "", "dev-app"},
		"a root that it did not use": {"dev-app dev-db", "prod-db", "prod-app", "", "dev-app"},
	} {
		got := rootstate.TrialRoots(strings.Fields(tt.earlier), strings.Fields(tt.changed), tt.root, strings.Fields(tt.upstream))
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %v, want %s", name, got, tt.want)
		}
	}
}
