package rootstate_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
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
