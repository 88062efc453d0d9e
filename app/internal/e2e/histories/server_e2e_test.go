//go:build e2e

package histories

import "testing"

func TestAServerHistory(t *testing.T) {
	t.Parallel()
	newServerSuite(t).replay(t, "testdata/server/short.steps")
}
