package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/httpd"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

const runsPerRoot = 10

var benchRepo = engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 1, Owner: "acme", Name: "infra"}

// appliedState is the stored state of a pull request that has applied.
const appliedState = `[{"env":"prod","title":"Change a root","author":"alice","baseBranch":"main","verdict":"applied","done":true,"closed":true,"result":"applied"}]`

// rootList times the list of roots, as it is usually served and as the first request after a start finds it.
func rootList(ctx context.Context, b *bench) error {
	sizes := []int{b.of(1000, 50), b.of(100, 5)}
	var first, later []sample
	for _, roots := range sizes {
		server, closeAll, err := serverWithRoots(ctx, b, roots, runsPerRoot*roots)
		if err != nil {
			return err
		}
		defer closeAll()
		handler := server.Handler()
		get := func() (float64, error) {
			page, begin := httptest.NewRecorder(), time.Now()
			handler.ServeHTTP(page, httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/roots", http.NoBody))
			took := time.Since(begin).Seconds()
			if rows := strings.Count(page.Body.String(), "by alice"); rows != roots {
				return 0, fmt.Errorf("%d of %d roots show their pull request: %.2000s", rows, roots, page.Body)
			}
			return took * 1e3 / float64(roots), nil
		}
		if _, err := get(); err != nil { // the first request clones the repository
			return err
		}
		later, first = append(later, get), append(first, func() (float64, error) {
			server.Roots = &inventory.Reader{Stage: server.Roots.Stage, Open: server.Roots.Open}
			return get()
		})
	}
	taken, err := inTurn(b.of(5, 1), append(later, first...)...)
	if err != nil {
		return err
	}
	for i, what := range []string{"time a row", "first request: time a row"} {
		b.atMost(fmt.Sprintf("%s of %d, of %d", what, sizes[0], sizes[1]), over(taken[2*i], taken[2*i+1]), 1.5, ratio)
		b.note(fmt.Sprintf("%s of %d", what, sizes[0]), taken[2*i], " ms")
	}
	return nil
}

func serverWithRoots(ctx context.Context, b *bench, roots, merges int) (_ *httpd.Server, closeAll func(), _ error) {
	remote, remoteErr := b.tempDir("roots")
	dir, dirErr := b.tempDir("pages")
	renderer, err := pages.New()
	if err := errors.Join(remoteErr, dirErr, err); err != nil {
		return nil, nil, err
	}
	commits, err := appliedRoots(ctx, remote, roots, merges)
	if err != nil {
		return nil, nil, err
	}
	clone, cloneErr := git.Open(ctx, filepath.Join(dir, "clone"), remote, git.Auth{})
	db, err := store.Open(ctx, filepath.Join(dir, "chant.db"))
	if err := errors.Join(cloneErr, err); err != nil {
		return nil, nil, err
	}
	records := ledger.Open(clone, time.Now)
	server := &httpd.Server{Loopback: true, Pages: renderer, Repos: store.NewRepos(db), Facts: storage.New(db, time.Now), Log: slog.Default(), Roots: &inventory.Reader{
		Stage: &stage.Stage{Dir: dir, DefaultEnv: "prod", NewID: rand.Text},
		Open: func(context.Context, string) (*repository.Client, error) {
			return &repository.Client{Clone: clone, Ledger: records, DefaultBranch: "main"}, nil
		},
	}}
	return server, func() { clone.Close(); _ = db.Close() }, db.InTx(ctx, func(tx *sql.Tx) error {
		repo := benchRepo
		err := server.Repos.Upsert(ctx, tx, store.Repo{Repo: repo})
		for n := 1; n < len(commits) && err == nil; n++ {
			run := &applying.Apply{Report: report.Report{Stage: report.Apply, Env: "prod", Head: commits[n], Status: report.Applied}}
			err = errors.Join(server.Facts.NewJournal(repo, "prod", "").SaveTx(ctx, tx, run),
				server.Facts.Posts.Put(ctx, tx, repo.Key(), fmt.Sprint("state:", n), store.Post{Hash: appliedState}))
		}
		return err
	})
}

// appliedRoots makes a repository in which pull requests have changed each root in turn. It returns the commits, oldest first.
func appliedRoots(ctx context.Context, dir string, roots, merges int) ([]string, error) {
	const when = "2026-01-01T00:00:00.000Z"
	files := []ledger.File{{Path: "chant.workspace.json", Content: []byte(`{"name": "roots", "schema": 1}`)}}
	var declared []string
	for i := range roots {
		declared = append(declared, fmt.Sprintf(`"r%d": {"dir": "r%[1]d"}`, i))
		files = append(files, ledger.File{Path: fmt.Sprintf("r%d/main.tf", i), Content: []byte(`resource "terraform_data" "a" {}`)}, ledger.File{
			Path:    fmt.Sprintf("r%d.component.json", i),
			Content: fmt.Appendf(nil, `{"name": "r%d", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "r%[1]d"}]}]}`, i),
		})
	}
	files = append(files, ledger.File{Path: "chant.config.json", Content: []byte(`{"lexicons": ["terraform"], "terraform": {"roots": {` + strings.Join(declared, ",") + `}}}`)})
	list, err := shellIn(ctx, dir, "git init -q -b main && git fast-import --quiet && git rev-list --reverse main",
		importCommit("main", files...)+strings.Repeat(importCommit("main"), merges))
	if err != nil {
		return nil, err
	}
	commits, files := strings.Fields(list), nil
	for n := 1; n < len(commits); n++ {
		files = append(files, ledger.File{Path: record.MergePath("", "prod", commits[n]), Content: record.Merge{
			Commit: commits[n], Base: commits[n-1], PR: &n, Env: "prod", Changed: []string{fmt.Sprint("r", n%roots)}, Approval: record.Approval{Status: "approved"}, Timestamp: when,
		}.JSON()}, ledger.File{Path: record.AppliesPath("", "prod", commits[n]), Content: record.Apply{
			Commit: commits[n], Base: commits[n-1], Env: "prod", Via: record.ViaMerges, Timestamp: when,
		}.JSON()})
	}
	files = append(files, ledger.File{Path: record.GreenApplyPath("", "prod"), Content: files[len(files)-1].Content})
	_, err = shellIn(ctx, dir, "git fast-import --quiet", importCommit(ledger.Branch, files...))
	return commits, err
}
