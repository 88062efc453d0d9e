package gitlab

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks"
	"github.com/chant-bot/chant/webhooks/internal/decode"
)

// Decode turns one verified body into a delivery. It is pure. The error names what is missing or broken, and an event
// or action that chant does not use is engine.Ignored.
//
// One push to a merge request can send two update webhooks. Only the one with oldrev reports a new head, and the other
// is ignored. If both did, the merge request would still be planned only once for its head and base.
func Decode(instance engine.Instance, h http.Header, body []byte) (webhooks.Delivery, error) {
	d, err := decode.Open(instance, h, decode.Fields{
		Event:    "X-Gitlab-Event",
		Delivery: idField(h),
		Kept: []string{
			"Content-Type",
			"Idempotency-Key",
			"Webhook-Id",
			"X-Gitlab-Event",
			"X-Gitlab-Event-Uuid",
			"X-Gitlab-Instance",
			"X-Gitlab-Webhook-Uuid",
		},
	})
	if err != nil {
		return d, err
	}
	if key := h.Get("Idempotency-Key"); key != "" && key != d.GUID {
		return d, errors.New("headers webhook-id and Idempotency-Key name two deliveries; GitLab sends one id in both")
	}
	p := payload{Pipeline: d.Event == "Pipeline Hook"}
	used := hookOf(d.Event)
	member := p.member
	if used.toEvent == nil {
		member = p.place
	}
	if err := decode.Body("GitLab", body, member); err != nil {
		return d, err
	}
	d.Repo = p.repo(instance)
	if d.GUID == "" {
		d.GUID = idOf(d.Event, d.Repo.ID, body)
	}
	d.Action = p.Attributes.Action
	d.Sender = p.sender(d.Event)
	d.Decoded, err = used.event(d, &p)
	return d, err
}

// idField returns the header with the delivery's ID, which stays the same when it is resent. It prefers the signed
// header, and returns "" before GitLab 17.4. X-Gitlab-Event-UUID is not used, because all webhooks of one push share
// it.
func idField(h http.Header) string {
	for _, field := range []string{"webhook-id", "Idempotency-Key"} {
		if h.Get(field) != "" {
			return field
		}
	}
	return ""
}

// idOf makes the id of a delivery that has none: the same for the same event,
// project and body.
func idOf(event string, project int64, body []byte) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%s\n%d\n", event, project)
	sum.Write(body)
	return "sha256:" + hex.EncodeToString(sum.Sum(nil))
}

// hook is what we know of one event: the kind its body names, and its decoder,
// nil for one we do not use.
type hook struct {
	kind    string
	toEvent func(webhooks.Delivery, *payload) (engine.Event, error)
}

func hookOf(event string) hook {
	switch event {
	case "Merge Request Hook":
		return hook{"merge_request", mergeRequest}
	case "Note Hook", "Confidential Note Hook":
		return hook{"note", note}
	case "Push Hook":
		return hook{"push", push}
	case "Tag Push Hook":
		return hook{"tag_push", push}
	case "Pipeline Hook":
		return hook{"pipeline", pipeline}
	case "Job Hook", "Build Hook":
		return hook{"build", job}
	}
	return hook{}
}

// event maps a payload to what may have changed.
func (k hook) event(d webhooks.Delivery, p *payload) (engine.Event, error) {
	switch {
	case d.Event == "System Hook":
		return decode.Unused(d, "chant uses project and group webhooks only")
	case d.Event == "Emoji Hook":
		return decode.Unused(d, "award emoji are not used")
	case k.toEvent == nil:
		return decode.UnusedEvent(d)
	case p.Kind != k.kind:
		return nil, fmt.Errorf("a %s delivery of kind %.32q, want %q: remove the custom template of the webhook", d.Event, p.Kind, k.kind)
	case d.Repo.ID == 0:
		// Older group webhooks omit the project's ID, without which chant can do nothing. An error would make GitLab
		// disable the webhook.
		return decode.Unused(d, "names no project by id and path")
	}
	return k.toEvent(d, p)
}

// sender returns who caused the event. It is zero for a pipeline or job, whose sender only started it and may be chant
// itself, which ignores its own events.
func (p *payload) sender(event string) engine.Actor {
	switch hookOf(event).kind {
	case "pipeline", "build":
		return engine.Actor{}
	}
	return engine.Actor{ID: p.UserID, Login: p.UserName}
}
