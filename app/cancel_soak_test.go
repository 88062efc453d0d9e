//go:build soak

package app_test

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestApplyCancelledWhilePlanningIsNotRetried(t *testing.T) {
	t.Parallel()
	w, cloud, tune := newCloudWorld(t)
	stop := w.serveTuned(tune)
	defer func() { stop() }()
	fast := filepath.Join(cloud, "fast")
	must(t)(nil, os.WriteFile(fast, nil, 0o600))
	pr := w.proposeSlowPlan(cloud)
	w.awaitStatus(pr.Head(), "chant/plan", "success", "")
	merge := w.merge(pr)
	w.awaitRecord(merge)
	must(t)(nil, os.Remove(fast))
	w.green(merge)
	w.watch.Busy = true
	w.await("the apply job", func() bool { return strings.Contains(w.metrics(), `chant_jobs{kind="apply"`) })
	w.said(pr, "chant cancel")
	w.watch.Busy = false
	w.awaitStatus(merge, "chant/apply", "failure", "cancelled by alice")

	t.Log("its page has a button that retries it")
	stop()
	stop = w.serveSignedInWith(tune.text)
	must(t)(nil, os.WriteFile(fast, nil, 0o600))
	path := w.firstMatch(w.visit("bob", "/", nil), `href="(/pull\?[^"]+)"`)
	w.submit(w.visit("bob", path, nil), "Retry this pull request in prod", url.Values{}, "Retry requested")
	w.awaitStatus(merge, "chant/apply", "success", "nothing to apply")
	if page := w.visit("bob", path, nil); strings.Contains(page, "<button>Retry") {
		t.Errorf("after the retry:\n%s", page)
	}
}
