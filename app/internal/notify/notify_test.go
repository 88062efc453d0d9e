package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

var event = Event{
	ID: "1", Type: Failed, Time: time.Unix(0, 0).UTC(), Repository: "forge.test/acme/infra", Env: "prod", Commit: "abc",
	Roots: []string{"a`<!channel>&\n<https://x.test|y>"}, PullRequests: []int{12}, URL: "https://chant.test/runs/1",
}

func deliver(t *testing.T, to Channel) (header http.Header, body []byte) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		header = r.Header
		body, _ = io.ReadAll(r.Body)
	}))
	defer server.Close()
	if err := (Sender{SlackURL: server.URL, WebhookURL: server.URL, WebhookSecret: []byte("key")}).Send(t.Context(), to, event, time.Unix(1700000000, 0)); err != nil {
		t.Fatal(err)
	}
	return header, body
}

func TestTheWebhookSignsItsTimestampAndBody(t *testing.T) {
	header, body := deliver(t, Webhook)
	mac := hmac.New(sha256.New, []byte("key"))
	mac.Write([]byte("1700000000." + string(body)))
	if header.Get("Chant-Timestamp") != "1700000000" || header.Get("Chant-Signature") != fmt.Sprintf("sha256=%x", mac.Sum(nil)) {
		t.Errorf("headers %v", header)
	}
	if want := `{"id":"1","type":"failed","time":"1970-01-01T00:00:00Z","repository":"forge.test/acme/infra","env":"prod","commit":"abc","roots":[`; !strings.HasPrefix(string(body), want) {
		t.Errorf("body %s", body)
	}
}

func TestSlackGetsNamesAsText(t *testing.T) {
	header, body := deliver(t, Slack)
	var message struct {
		Text string `json:"text"`
	}
	want := "*Apply failed* in `prod` of `forge.test/acme/infra` at `abc`\nRoots: `a'&lt;!channel&gt;&amp; &lt;https://x.test|y&gt;`\n" +
		"Pull requests: #12\n<https://chant.test/runs/1|Open in chant>"
	if err := json.Unmarshal(body, &message); err != nil || message.Text != want || header.Get("Chant-Signature") != "" {
		t.Errorf("%v %q %v", err, message.Text, header)
	}
}

func TestErrorsHideTheAddress(t *testing.T) {
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.URL.Path, http.StatusNotFound) }))
	defer echo.Close()
	redirect := httptest.NewServer(http.RedirectHandler(echo.URL, http.StatusTemporaryRedirect))
	defer redirect.Close()
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	dropping := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dropping.Close()
	for address, want := range map[string]string{
		echo.URL:      "the response was 404 Not Found",
		redirect.URL:  "the response was 307 Temporary Redirect",
		untrusted.URL: "the host's certificate is not valid",
		dropping.URL:  "the connection failed",
		"http://[":    "the address is invalid",
	} {
		err := Sender{SlackURL: address + "/services/hunter2"}.Send(t.Context(), Slack, event, time.Now())
		if err == nil || err.Error() != "notifications.slackUrl: "+want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestChannels(t *testing.T) {
	s := Sender{WebhookURL: "set", Types: []string{Drift}}
	if !slices.Equal(s.Channels(Drift), []Channel{Webhook}) || s.Channels(Applied) != nil || (Sender{}).Channels(Drift) != nil {
		t.Errorf("drift goes to %v, applied to %v", s.Channels(Drift), s.Channels(Applied))
	}
}
