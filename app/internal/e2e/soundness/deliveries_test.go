//go:build e2e || soak

package soundness_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// post sends a delivery to the server and checks the answer.
func post(w *world, header http.Header, body []byte, want int) {
	w.t.Helper()
	req := must(http.NewRequestWithContext(w.ctx, http.MethodPost, "http://"+w.listen+"/webhooks/github", bytes.NewReader(body)))(w.t)
	req.Header = header
	resp := must(http.DefaultClient.Do(req))(w.t)
	_ = resp.Body.Close()
	if resp.StatusCode != want {
		w.t.Errorf("delivery %s (%s) was answered %d, want %d", header.Get("X-Github-Delivery"), header.Get("X-Github-Event"), resp.StatusCode, want)
	}
}

// signed is the header of a delivery under a secret.
func signed(event, guid, secret string, body []byte) http.Header {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(body)
	h := http.Header{}
	h.Set("Content-Type", "application/json")
	h.Set("X-Github-Event", event)
	h.Set("X-Github-Delivery", guid)
	h.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	return h
}

// A delivery that is unsigned, for another repository or unreadable gets the matching response, and has no effect.
func TestADeliveryThatIsNotOursIsAnsweredAndDoesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	other := must(w.Forge.CreateRepo("acme", "other"))(t)
	other.SetPermission(w.Bob, "write")
	w.Forge.Faults.DropDeliveries("", 0)
	w.start()
	w.idle()
	pr := w.propose("two", tf("app", plain("two")))
	must(other.Commit("main", map[string]string{"a": "b"}, w.Bob))(t)
	ours, foreign := w.dropped("pull_request", w.Repo), w.dropped("push", other)

	stored := func() int { return w.count(`SELECT count(*) FROM deliveries`) }
	start := stored()
	post(w, signed("pull_request", "g1", "another secret", ours.Body), ours.Body, http.StatusUnauthorized)
	unsigned := ours.Header.Clone()
	unsigned.Del("X-Hub-Signature-256")
	post(w, unsigned, ours.Body, http.StatusUnauthorized)
	tampered := bytes.Replace(ours.Body, []byte(`"opened"`), []byte(`"closed"`), 1)
	post(w, ours.Header, tampered, http.StatusUnauthorized)
	if n := stored() - start; n != 0 {
		t.Errorf("%d deliveries nobody signed were stored", n)
	}

	broken := []byte(`{"action": "opened", "repository": `)
	post(w, signed("pull_request", "g2", w.Secret, broken), broken, http.StatusBadRequest)
	large := bytes.Repeat([]byte("x"), 25<<20+1)
	header := signed("push", "g3", w.Secret, large)
	header.Set("Expect", "100-continue") // so that the answer comes before the body
	post(w, header, large, http.StatusRequestEntityTooLarge)
	if n := stored() - start; n != 0 {
		t.Errorf("%d deliveries that cannot be read were stored", n)
	}

	post(w, signed("star", "g4", w.Secret, ours.Body), ours.Body, http.StatusAccepted)
	post(w, foreign.Header, foreign.Body, http.StatusAccepted)
	w.idle()
	if n := w.count(`SELECT count(*) FROM plans`) + w.count(`SELECT count(*) FROM deliveries WHERE state NOT IN ('ignored')`); n != 0 {
		t.Errorf("something was done: %d", n)
	}
	post(w, ours.Header, ours.Body, http.StatusAccepted)
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned")
}

// dropped is the last delivery of an event of a repository.
func (w *world) dropped(event string, repo *forgetest.Repo) forgetest.Delivery {
	w.t.Helper()
	var last forgetest.Delivery
	for _, d := range w.Forge.Deliveries() {
		if d.Event == event && d.Repository == repo.ID {
			last = d
		}
	}
	if last.GUID == "" {
		w.t.Fatalf("no %s of %s", event, repo.FullName())
	}
	return last
}
