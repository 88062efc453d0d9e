//go:build soak

package stages_test

import "testing"

func TestTheOtherCentralGuardsOnEveryPath(t *testing.T) {
	t.Parallel()
	for guard := range centralGuards {
		if guard != centralQuorum {
			tryCentralColumn(t, guard)
		}
	}
}
