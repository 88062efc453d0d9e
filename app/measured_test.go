//go:build e2e || soak

package app_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
)

var (
	sample = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? (\S+)$`)
	label  = regexp.MustCompile(`(\w+)="([^"]*)"`)
	suffix = regexp.MustCompile(`_(bucket|sum|count)$`)
	// grows matches label values that have no bound: numbers, commits and digests.
	grows = regexp.MustCompile(`^[0-9]+$|[0-9a-f]{7,}`)
)

// busy makes the server handle a plan, an approval, a merge, an apply and an unsigned delivery.
func (w *world) busy() {
	w.t.Helper()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.said(pr, w.approveLineOf(pr, "pr-1"))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	merge, err := pr.Merge("merge", w.Alice)
	if err != nil {
		w.t.Fatal(err)
	}
	waits := regexp.MustCompile(`\nchant_oldest_unapplied_merge_seconds\{env="\w+",member="",reason="checks",repository="[^"]+/acme/infra"\} \d`)
	w.await("the merge in the metrics", func() bool { return waits.MatchString(w.metrics()) })
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	forged, err := http.Post("http://"+w.addr+"/webhooks/github", "application/json", strings.NewReader("{}"))
	if err != nil {
		w.t.Fatal(err)
	}
	_ = forged.Body.Close()
}

func (w *world) metrics() string {
	w.t.Helper()
	resp, err := http.Get("http://" + w.addr + "/metrics")
	if err != nil {
		w.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		w.t.Fatalf("%d %v\n%s", resp.StatusCode, err, text)
	}
	return string(text)
}
