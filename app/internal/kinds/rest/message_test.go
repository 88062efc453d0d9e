package rest

import (
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestAFailureKeepsItsCause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{401, `{"Code": "Unauthorized", "Message": "No quota", "Details": [{"Message": "No quota"}, {"Code": "Unauthorized"}], "Innererror": null}`, "HTTP 401 Unauthorized: No quota"},
		{401, `{"error": {"code": "Expired", "message": "Old"}}`, "HTTP 401 Expired: Old; check the credentials, and grant them this permission"},
		{400, `{"code": "A", "message": "a"}`, "HTTP 400 A: a"},
		{400, `{"error": {"code": "A", "message": "a", "details": [{"code": "B", "message": "b", "details": [{"message": "c"}]}]}}`, "HTTP 400 A: a; B: b; c"},
		{400, `{"error": {"code": 400, "status": "A", "message": "a", "details": [{"fieldViolations": [{"field": "f", "description": "d"}]}]}}`, "HTTP 400 A: a; f: d"},
		{400, `{}`, "HTTP 400 Bad Request"},
	} {
		body, err := digest.Decode([]byte(c.body))
		if got := (Response{Status: c.status, Body: body}).failure(); err != nil || got.Error() != c.want {
			t.Errorf("got %q, %v, want %q", got, err, c.want)
		}
	}
}
