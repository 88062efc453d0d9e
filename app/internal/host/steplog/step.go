package steplog

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/chant-bot/chant/sql/store"
)

// tailSize is how much of a log's end is always stored, because errors come last.
const tailSize = 32 << 10

// step is the open log of one step. Only flush uses redactor and the fields after it.
type step struct {
	recorder *Recorder
	limit    int
	pending  []string
	closed   bool

	redactor Redactor
	row      store.StepLog
	chunk    string // the part of the head that is not stored yet
	unsaved  bool
}

// Line implements runctl.StepLog.
func (s *step) Line(text string) { s.recorder.change(func() { s.pending = append(s.pending, text) }) }

// Close implements runctl.StepLog.
func (s *step) Close() { s.recorder.change(func() { s.closed = true }) }

// takePending redacts the new lines and adds them to the row.
func (s *step) takePending() {
	s.recorder.mu.Lock()
	lines, closed := s.pending, s.closed
	s.pending = nil
	s.recorder.mu.Unlock()
	var text strings.Builder
	for _, line := range lines {
		if line, shown := s.redactor.Line(line); shown {
			text.WriteString(line + "\n")
		}
	}
	s.add(text.String())
	s.row.Done, s.row.Updated = closed, time.Now()
	s.unsaved = s.unsaved || closed || text.Len() > 0
}

// add appends text to the log's tail. What no longer fits there moves to its head until that is full, and is then
// dropped.
func (s *step) add(text string) {
	all := s.row.Tail + text
	start := max(0, len(all)-tailSize)
	for start < len(all) && !utf8.RuneStart(all[start]) {
		start++
	}
	end := 0
	if s.row.Omitted == 0 {
		end = min(start, max(0, s.limit-tailSize-int(s.row.HeadSize)))
	}
	for end > 0 && !utf8.RuneStart(all[end]) {
		end--
	}
	s.chunk += all[:end]
	s.row.HeadSize += int64(end)
	s.row.Omitted += int64(start - end)
	s.row.Tail = strings.Clone(all[start:])
}
