package webhooks_test

import (
	"net/http"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks"
	"github.com/chant-bot/chant/webhooks/forgejo"
	"github.com/chant-bot/chant/webhooks/github"
	"github.com/chant-bot/chant/webhooks/gitlab"
)

func TestADeliverySaysWhatToWaitFor(t *testing.T) {
	t.Parallel()
	const (
		common = `"repository": {"id": 1, "name": "infra", "owner": {"login": "acme"}}, "sender": {"id": 2, "login": "ana"}, "pull_request": {"number": 3, "state": "open"}, `
		lab    = `"project": {"id": 1, "path_with_namespace": "acme/infra"}, "user": {"id": 2, "username": "ana"}, "merge_request": {"iid": 3}, `
		review = `"review": {"id": 5, "user": {"id": 2, "login": "ana"}, `
	)
	ana := engine.Actor{ID: 2, Login: "ana"}
	decoders := map[string]func(engine.Instance, http.Header, []byte) (webhooks.Delivery, error){"GitHub": github.Decode, "Gitlab": gitlab.Decode, "Forgejo": forgejo.Decode}
	for _, c := range []struct {
		forge, event, body, text string
		verdict                  engine.Verdict
	}{
		{"GitHub", "issue_comment", common + `"action": "created", "issue": {"number": 3, "pull_request": {}}, "comment": {"id": 4, "body": "stop"}`, "stop", engine.Verdict{}},
		{"GitHub", "pull_request_review", common + review + `"state": "approved", "body": "ok"}, "action": "submitted"`, "ok", engine.Verdict{ID: 5, Reviewer: ana, Approves: true, WhileOpen: true}},
		{"GitHub", "pull_request_review", common + review + `"state": "changes_requested"}, "action": "submitted"`, "", engine.Verdict{Reviewer: ana, Withdraws: true, WhileOpen: true}},
		{"GitHub", "pull_request_review", common + review + `"state": "dismissed"}, "action": "dismissed"`, "", engine.Verdict{ID: 5, Reviewer: ana, Withdraws: true, WhileOpen: true}},
		{"Gitlab", "Note Hook", lab + `"object_kind": "note", "object_attributes": {"id": 4, "noteable_type": "MergeRequest", "note": "stop"}`, "stop", engine.Verdict{}},
		{"Gitlab", "Merge Request Hook", lab + `"object_kind": "merge_request", "object_attributes": {"iid": 3, "action": "approved", "state": "opened"}`, "", engine.Verdict{Reviewer: ana, Approves: true, WhileOpen: true}},
		{"Gitlab", "Merge Request Hook", lab + `"object_kind": "merge_request", "object_attributes": {"iid": 3, "action": "unapproval", "state": "merged"}`, "", engine.Verdict{Reviewer: ana, Withdraws: true}},
		{"Forgejo", "issue_comment", common + `"action": "created", "issue": {"number": 3}, "is_pull": true, "comment": {"id": 4, "body": "stop"}`, "stop", engine.Verdict{}},
		{"Forgejo", "pull_request_rejected", common + `"review": {"type": "pull_request_review_rejected", "content": "stop"}`, "stop", engine.Verdict{Reviewer: ana, Withdraws: true, WhileOpen: true}},
	} {
		h := http.Header{}
		h.Set("Content-Type", "application/json")
		h.Set("X-"+c.forge+"-Event", c.event)
		h.Set("X-"+c.forge+"-Delivery", "1")
		d, err := decoders[c.forge](engine.Instance{}, h, []byte("{"+c.body+"}"))
		posted, _ := d.Decoded.(engine.CommandPosted)
		if changed, ok := d.Decoded.(engine.ReviewChanged); ok {
			posted = engine.CommandPosted{Text: changed.Text, Verdict: changed.Verdict}
		}
		if err != nil || posted.Text != c.text || posted.Verdict != c.verdict {
			t.Errorf("%s %s: %+v, %v", c.forge, c.event, d.Decoded, err)
		}
	}
}
