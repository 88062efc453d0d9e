package logs

import (
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"
)

// A lasting fault, such as a full disk, fails every try of every loop. Its line is written
// repeatBurst times in a row, and then once in each repeatWindow.
const (
	repeatBurst  = 3
	repeatWindow = time.Minute
)

// repeats counts identical warnings and errors.
type repeats struct {
	mu     sync.Mutex
	byText map[string]*repeat
	pruned time.Time
}

type repeat struct {
	seen, written time.Time // when it was last seen, and last written
	lines         int       // that were written
	omitted       int       // since written
}

// admit reports whether to write a line, and how many like it were left out since the last one.
func (r *repeats) admit(line slog.Record) (write bool, omitted int) {
	if line.Level < slog.LevelWarn {
		return true, 0
	}
	text, now := textOf(line), line.Time
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.byText[text]
	if last == nil {
		last = &repeat{}
		r.byText[text] = last
	}
	if now.Sub(last.seen) >= repeatWindow {
		last.lines = 0
	}
	last.seen = now
	r.prune(now)
	if last.lines >= repeatBurst && now.Sub(last.written) < repeatWindow {
		last.omitted++
		return false, 0
	}
	omitted = last.omitted
	*last = repeat{seen: now, written: now, lines: last.lines + 1}
	return true, omitted
}

func (r *repeats) prune(now time.Time) {
	if now.Sub(r.pruned) >= repeatWindow {
		r.pruned = now
		maps.DeleteFunc(r.byText, func(_ string, last *repeat) bool { return now.Sub(last.seen) > 2*repeatWindow })
	}
}

// textOf returns the key by which repeats of a log line are recognised. It leaves out durations, which differ with each
// try.
func textOf(line slog.Record) string {
	var text strings.Builder
	text.WriteString(line.Message)
	line.Attrs(func(a slog.Attr) bool {
		if a.Value.Kind() != slog.KindDuration {
			text.WriteString("\x00" + a.String())
		}
		return true
	})
	return text.String()
}
