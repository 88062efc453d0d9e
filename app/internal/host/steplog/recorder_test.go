package steplog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestMain(m *testing.M) {
	os.Exit(sqltest.Main(m))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestLongLogLosesOnlyItsMiddleAndExpires(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		t.Helper()
		const limit = 2 * tailSize
		r, logs := NewRecorder(d, limit), store.NewStepLogs(d)
		log := r.Open(Subject{Key: "k"}, "net: apply")
		var written strings.Builder
		for i := range 8 {
			line := fmt.Sprint(i, strings.Repeat("€", 5000))
			log.Line(line)
			written.WriteString(line + "\n")
			check(t, r.flush(t.Context()))
			row, head, err := logs.Get(t.Context(), "k", 1)
			check(t, err)
			all, size := written.String(), len(head)+len(row.Tail)
			if row.Done || head+all[len(head):len(head)+int(row.Omitted)]+row.Tail != all || size > limit || size < min(len(all), limit-4) {
				t.Fatalf("of %d bytes: head %d, omitted %d, tail %d, done %v", len(all), len(head), row.Omitted, len(row.Tail), row.Done)
			}
		}
		check(t, logs.DeleteBefore(t.Context(), time.Now().Add(-time.Hour)))
		_, _, err := logs.Get(t.Context(), "k", 1)
		check(t, err)
		check(t, logs.DeleteBefore(t.Context(), time.Now().Add(time.Hour)))
		var chunks int
		check(t, d.Read.QueryRow("SELECT count(*) FROM step_log_chunks").Scan(&chunks))
		if _, _, err := logs.Get(t.Context(), "k", 1); !errors.Is(err, store.ErrNotFound) || chunks != 0 {
			t.Errorf("after expiry: %v, %d chunks", err, chunks)
		}
	})
}

func TestLogIsRedactedBeforeItIsStored(t *testing.T) {
	t.Parallel()
	d := sqltest.Open(t)
	r := NewRecorder(d, 1<<20)
	stop := r.Start(t.Context(), slog.New(slog.DiscardHandler))
	log := r.Open(Subject{Key: "k"}, "net: apply")
	for _, line := range []string{
		"random_password.db: Plan to create", "password=hunter2", "-----BEGIN PRIVATE KEY-----", "body", "-----END PRIVATE KEY-----",
		"\x1b[31mred\x00", "Outputs:", "a = 1",
	} {
		log.Line(line)
	}
	log.Close()
	stop()
	rows, err := store.NewStepLogs(d).List(t.Context(), "k", 9)
	check(t, err)
	if want := "random_password.db: Plan to create\npassword=(redacted)\n(redacted)\nred\\x00\n"; len(rows) != 1 || rows[0].Tail != want || !rows[0].Done {
		t.Errorf("stored %+v", rows)
	}
}
