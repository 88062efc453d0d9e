package httpd

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

func TestPagesShowAllThatTheyOffer(t *testing.T) {
	t.Parallel()
	for _, kind := range offertest.Kinds {
		w := offertest.At(t, kind)
		f := newFollowed(t, nil, nil)
		if err := f.db.InTx(t.Context(), func(tx *sql.Tx) error { return f.journal.SaveTx(t.Context(), tx, w.Apply) }); err != nil {
			t.Fatal(err)
		}
		paths := []string{note.GateURL(fmt.Sprintf("/runs/%d", f.journal.ID()), w.Gate.Name)}
		if kind != applygates.Hotfix { // no list shows a hotfix gate
			paths = append(paths, "/", "/gates")
		}
		for _, path := range paths {
			text, err := io.ReadAll(f.get(path, "").Body)
			if err != nil {
				t.Fatal(err)
			}
			w.CheckOrigins(t, path, string(text))
		}
	}
}

func TestPagesSayThatAMergeIsRevokedSinceItsRun(t *testing.T) {
	t.Parallel()
	w := offertest.At(t, applygates.Root)
	f := newFollowed(t, nil, nil)
	if err := f.db.InTx(t.Context(), func(tx *sql.Tx) error { return f.journal.SaveTx(t.Context(), tx, w.Apply) }); err != nil {
		t.Fatal(err)
	}
	row, err := store.NewRuns(f.db).Get(t.Context(), f.journal.ID())
	if err != nil {
		t.Fatal(err)
	}
	merges := slices.Clone(w.Report.Green.Merges)
	merges[0] = report.Merge{Commit: merges[0].Commit, PR: merges[0].PR, Invalid: "the approval was revoked by lead"}
	for saves, want := range map[int64]bool{row.Saves: true, row.Saves - 1: false} {
		data, err := json.Marshal(gather.Lapses{Run: row.ID, Saves: saves, Merges: merges, Cover: w.Report.Green.Cover})
		if err == nil {
			err = f.db.InTx(t.Context(), func(tx *sql.Tx) error {
				return store.NewPosts(f.db).Put(t.Context(), tx, row.RepoKey, gather.LapsesFact(row.Env, row.Project).Name(), store.Post{Hash: string(data)})
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{runURL(row.ID), "/gates"} {
			text, err := io.ReadAll(f.get(path, "").Body)
			if got := strings.Contains(string(text), "from #3 (approval revoked or invalid)"); err != nil || got != want {
				t.Errorf("%s says that #3 is revoked: %t, want %t; %v", path, got, want, err)
			}
		}
	}
}
