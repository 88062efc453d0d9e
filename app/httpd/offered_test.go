package httpd

import (
	"database/sql"
	"fmt"
	"io"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/comments/note"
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
		if kind != gates.Hotfix { // which no list offers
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
