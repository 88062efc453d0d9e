package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
)

func TestOwnersWhoWroteTheChangeAreToldTheWayOut(t *testing.T) {
	t.Parallel()
	in := Input{Ask: Ask{Excluded: []string{"sre"}}}
	for owners, stuck := range map[string]bool{"@sre": true, "@sre @dba": false, "@sre @acme/data": false, "@dba": false, "": false} {
		if got := in.ifOwnersWrote(gate.Need{Owners: strings.Fields(owners), Count: 1}); (got != "") != stuck {
			t.Errorf("owners %q: %q", owners, got)
		}
	}
}
