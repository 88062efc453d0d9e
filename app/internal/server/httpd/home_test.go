package httpd

import (
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestTheFirstPageShowsEveryListedRepositoryAndWhyOneIsNotServed(t *testing.T) {
	t.Parallel()
	db := sqltest.Open(t)
	repos := store.NewRepos(db)
	known := store.Repo{Repo: engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 7, Owner: "acme", Name: "known"}}
	if err := db.InTx(t.Context(), func(tx *sql.Tx) error { return repos.Upsert(t.Context(), tx, known) }); err != nil {
		t.Fatal(err)
	}
	renderer, err := pages.New()
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{
		Loopback: true, Pages: renderer, Repos: repos, Facts: storage.New(db, time.Now), Log: slog.New(slog.DiscardHandler),
		Listed: func() []Listed {
			return []Listed{
				{Name: "acme/known", Key: known.Key(), Asked: true, Err: errors.New("dial tcp: connection refused")},
				{Name: "acme/absent", Asked: true, Err: fmt.Errorf("reading: %w", forges.ErrNotFound)},
				{Name: "acme/away", Asked: true, Err: errors.New("status 502")},
				{Name: "acme/soon"},
			}
		},
	}
	rec := httptest.NewRecorder()
	s.Handler().ServeHTTP(rec, httptest.NewRequest(http.MethodGet, "http://localhost/", http.NoBody))
	html := rec.Body.String()
	for _, want := range []string{
		`acme/absent</td><td colspan="6" class="words"><span class="status bad">problem</span> The repository does not exist, or chant has no access to it.`,
		`acme/away</td><td colspan="6" class="words"><span class="status bad">problem</span> The forge request failed: status 502`,
		`acme/soon</td><td colspan="6" class="words"><span class="status bad">problem</span> Not checked yet.`,
		`acme/known</a></td><td colspan="6" class="words"><span class="status bad">problem</span> The forge request failed: dial tcp: connection refused`,
	} {
		if rec.Code != http.StatusOK || strings.Count(html, want) != 1 {
			t.Errorf("%d, without %q:\n%s", rec.Code, want, html)
		}
	}
}
