package httpd

import (
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/report"
)

// cancelled is a status of pages only. Reports and summaries store a cancel as a failure.
const cancelled = "cancelled"

// statusOf returns the status to show.
func statusOf(s storage.RunSummary) string {
	if s.Cancelled {
		return cancelled
	}
	return s.Status
}

// markCancelled replaces the failures that a cancel has caused.
func markCancelled(page *pages.Run, rep report.Report) {
	stopped := map[string]bool{}
	for _, m := range rep.Members {
		stopped[m.Member] = note.MemberCancelled(rep, m)
	}
	for i, m := range page.Members {
		if stopped[m.Name] {
			page.Members[i].Status = cancelled
		}
	}
	for _, wave := range page.Waves {
		for i, box := range wave.Members {
			if stopped[box.Name] {
				wave.Members[i].Status = cancelled
			}
		}
	}
	if !note.Cancelled(rep) {
		return
	}
	page.Status = cancelled
	for i, line := range page.Log {
		if line.Text == "run: failed" {
			page.Log[i].Text = "run: " + cancelled
		}
	}
}
