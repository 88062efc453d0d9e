package forgetest

import (
	"fmt"
	"strings"
	"testing"
)

func TestReadsLagBehindWebhooks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.pull(t, "topic")
	token := w.Token(w.alice)
	Must(w.As(w.bob).Comment(p, "early"))
	w.LagReads(2)
	comment := Must(w.As(w.bob).Comment(p, "late"))
	review := Must(w.As(w.bob).Review(p, "APPROVE", "late"))
	check := func(path, text string, want bool) {
		t.Helper()
		if _, _, body := w.raw(t, token, "GET", "repos/acme/infra/"+path, nil); strings.Contains(string(body), `"`+text+`"`) != want {
			t.Errorf("%s has %q: want %v, got %s", path, text, want, body)
		}
	}
	for _, arrived := range []bool{false, true} {
		check(fmt.Sprint("issues/comments/", comment.ID), "late", arrived)
		check("issues/1/comments", "late", arrived)
		check(fmt.Sprint("pulls/1/reviews/", review.ID), "late", arrived)
		check("pulls/1/reviews", "late", arrived)
	}
	w.LagReads(100)
	Must(w.As(w.bob).Comment(p, "last"))
	Must(w.As(w.app.BotUser()).Comment(p, "reply"))
	check("issues/1/comments", "early", true)
	check("issues/1/comments", "reply", true)
	check("issues/1/comments", "last", false)
	w.LagReads(0)
	check("issues/1/comments", "last", true)
}
