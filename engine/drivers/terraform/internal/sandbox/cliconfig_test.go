package sandbox

import (
	"strings"
	"testing"
)

func TestTheCLIConfigurationQuotesItsPaths(t *testing.T) {
	t.Parallel()
	if got := string(CLIConfig(`/c/"${x}"`, "", nil)); !strings.Contains(got, `path = "/c/\"$${x}\""`) {
		t.Errorf("got %s", got)
	}
}
