package logs_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/server/logs"
)

func TestALastingErrorIsLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	handler := logs.Handler(slog.NewTextHandler(&out, nil))
	write := func(after time.Duration, level slog.Level, cause string) {
		line := slog.NewRecord(time.Unix(0, 0).Add(after), level, "failed", 0)
		line.Add("error", cause, "took", after)
		if err := handler.Handle(t.Context(), line); err != nil {
			t.Fatal(err)
		}
	}
	for after := time.Duration(0); after < 150*time.Second; after += 50 * time.Millisecond {
		write(after, slog.LevelError, "disk")
	}
	write(150*time.Second, slog.LevelError, "network")
	for range 5 {
		write(150*time.Second, slog.LevelInfo, "harmless")
	}
	for text, want := range map[string]int{"error=disk": 3 + 2, "repeated=1199": 2, "error=network": 1, "error=harmless": 5} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%d lines have %s, want %d:\n%s", got, text, want, &out)
		}
	}
}
