package forgejo

import (
	"encoding/json"
	"testing"

	"code.gitea.io/sdk/gitea"
)

func TestWhichAccountsAreDisabled(t *testing.T) {
	t.Parallel()
	for account, want := range map[string]bool{
		`{"last_login": "0001-01-01T00:00:00Z", "active": false, "prohibit_login": false}`: false,
		`{"last_login": "1970-01-01T00:00:00Z", "active": true, "prohibit_login": false}`:  false,
		`{"last_login": "1970-01-01T00:00:00Z", "active": false, "prohibit_login": false}`: true,
		`{"last_login": "2027-01-01T00:00:00Z", "active": true, "prohibit_login": true}`:   true,
	} {
		var user gitea.User
		if err := json.Unmarshal([]byte(account), &user); err != nil {
			t.Fatal(err)
		}
		if got := isDisabled(&user); got != want {
			t.Errorf("%s: got %t", account, got)
		}
	}
}
