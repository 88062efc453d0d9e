package httpd

import (
	"net/http"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/sql/store"
)

// checkLink refuses a link whose commit is not that of the plan or run. After a database was lost, an old link's ID
// can belong to another one.
func checkLink(r *http.Request, commit string) error {
	if !strings.HasPrefix(commit, r.URL.Query().Get(hosting.CommitParameter)) {
		return store.ErrNotFound
	}
	return nil
}
