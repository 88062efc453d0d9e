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

func deliver(t *testing.T, to Channel, event Event) (header http.Header, body []byte) {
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
	header, body := deliver(t, Webhook, event)
	mac := hmac.New(sha256.New, []byte("key"))
	mac.Write([]byte("1700000000." + string(body)))
	if header.Get("Chant-Timestamp") != "1700000000" || header.Get("Chant-Signature") != fmt.Sprintf("sha256=%x", mac.Sum(nil)) {
		t.Errorf("headers %v", header)
	}
	if want := `{"id":"1","type":"failed","time":"1970-01-01T00:00:00Z","repository":"forge.test/acme/infra","env":"prod","commit":"abc","roots":[`; !strings.HasPrefix(string(body), want) {
		t.Errorf("body %s", body)
	}
}

func TestSlackMessages(t *testing.T) {
	described := func(eventType string) Event {
		e := event
		e.Type, e.Roots, e.PullRequests = eventType, []string{"db", "net"}, []int{12, 13}
		e.Changes = []Change{{Root: "db", Replace: 1, Destroy: 2, PullRequests: []int{13}}, {Root: "net", Create: 3, Update: 4, PullRequests: []int{12}}}
		e.Pulls = []Pull{{Number: 12, Title: "`*Fix*\n<!here> & <https://x.test|y>", Author: "bob", URL: "https://forge.test/pull/12"}, {Number: 13}}
		return e
	}
	const pulls = "\n<https://forge.test/pull/12|#12> `'*Fix* &lt;!here&gt; &amp; &lt;https://x.test|y&gt;` by `bob`\n#13"
	for _, c := range []struct {
		event      Event
		what, want string
	}{
		{event, "Apply failed", "• `a'&lt;!channel&gt;&amp; &lt;https://x.test|y&gt;`\n#12"},
		{described(Applied), "Applied", "• `db` (#13): 1 replaced, 2 destroyed\n• `net` (#12): 3 created, 4 updated" + pulls},
		{described(Waiting), "Approval needed", "• `db` (#13): 1 to replace, 2 to destroy\n• `net` (#12): 3 to create, 4 to update" + pulls},
		{described(Failed), "Apply failed", "• `db` (#13): the plan had 1 to replace, 2 to destroy\n• `net` (#12): the plan had 3 to create, 4 to update" + pulls},
	} {
		header, body := deliver(t, Slack, c.event)
		var message struct {
			Text string `json:"text"`
		}
		want := "*" + c.what + "* in `prod` of `forge.test/acme/infra` at `abc`\n" + c.want + "\n<https://chant.test/runs/1|Open in chant>"
		if err := json.Unmarshal(body, &message); err != nil || message.Text != want || header.Get("Chant-Signature") != "" {
			t.Errorf("%v %v\n%s\nwant\n%s", err, header, message.Text, want)
		}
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
