package httpd

import (
	"net/http"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/sql/store"
)

// checkLink refuses a link that was made for the plan or run of another commit, which had the same number in a lost database.
func checkLink(r *http.Request, commit string) error {
	if !strings.HasPrefix(commit, r.URL.Query().Get(hosting.CommitParameter)) {
		return store.ErrNotFound
	}
	return nil
}
