package note

import (
	"strings"
	"testing"
)

func TestAnUnknownAddressIsExplainedBeforeAnyReview(t *testing.T) {
	t.Parallel()
	addresses := []string{"al@laptop.local"}
	own, below, empty, merged := estate(t), estate(t), estate(t), greenApply(t)
	own.Ask.Unknown = addresses
	below.Report.Approval.UnknownAuthors = addresses
	empty.Ask.Unknown = addresses
	empty.NothingDue = true
	merged.Ask.Unknown = addresses
	for name, tt := range map[string]struct {
		in    Input
		state string
		line  bool
	}{
		"in the pull request": {own, Failure, false},
		"in a merge under it": {below, Failure, true},
		"with an empty plan":  {empty, Success, false},
		"after the merge":     {merged, Pending, true},
	} {
		tt.in.ByReview = true
		text := Render(tt.in, 65_536)
		if strings.Count(text, "No account is known for `al@laptop.local`") != 1 || strings.Contains(text, "Press **Approve**") || strings.Contains(text, "chant approve") != tt.line {
			t.Errorf("%s:\n%s", name, text)
		}
		if state, description := StatusOf(tt.in, false); state != tt.state || state == Failure && !strings.Contains(description, addresses[0]) {
			t.Errorf("%s: %s: %s", name, state, description)
		}
	}
}
