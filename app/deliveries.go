package app

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
	"github.com/chant-bot/chant/webhooks"
)

// receivers returns the webhook handlers, keyed by the path after /webhooks/. That is KIND/HOST, and also just KIND for
// the first forge of each kind.
func (s *service) receivers(where *sites) map[string]http.Handler {
	out := map[string]http.Handler{}
	for _, c := range s.forges {
		handler := s.metrics.Receives(c.instance, webhooks.Receiver(c.decoder, inbox{s.inbox, s.metrics}, where.admits, time.Now, s.log))
		out[string(c.instance.Kind)+"/"+c.instance.Host] = handler
		if c.first {
			out[string(c.instance.Kind)] = handler
		}
	}
	return out
}

// inbox stores a decoded webhook in the database, and counts it in the metrics.
type inbox struct {
	*store.Inbox

	metrics *metrics.Metrics
}

// Accept implements webhooks.Inbox.
func (b inbox) Accept(ctx context.Context, d webhooks.Delivery) (bool, error) {
	row := store.Delivery{
		Instance: d.Instance, GUID: d.GUID, Event: d.Event, Action: d.Action, Installation: d.Installation,
		Repo: d.Repo, Sender: d.Sender, Header: d.Header, Body: d.Body, ReceivedAt: d.ReceivedAt,
		State: store.DeliveryPending,
	}
	if ignored, ok := d.Decoded.(engine.Ignored); ok {
		row.State, row.Outcome, row.OutcomeAt = store.DeliveryIgnored, ignored.Reason, d.ReceivedAt
	}
	fresh, err := b.Inbox.Accept(ctx, row)
	switch {
	case err != nil: // the endpoint answers with an error, and counts that
	case !fresh:
		b.metrics.Received(d.Instance, "duplicate")
	case row.State == store.DeliveryIgnored:
		b.metrics.Received(d.Instance, "ignored")
	default:
		b.metrics.Received(d.Instance, "queued")
	}
	return fresh, err
}

// decode decodes a stored delivery again, as its endpoint did.
func (f connections) decode(d store.Delivery) (engine.Event, error) {
	c, err := f.of(d.Instance)
	if err != nil {
		return nil, err
	}
	h := http.Header{}
	for k, v := range d.Header {
		h.Set(k, v)
	}
	decoded, err := c.decoder.Decode(h, d.Body)
	if err != nil {
		return nil, fmt.Errorf("decoding the stored delivery: %w", err)
	}
	return decoded.Decoded, nil
}
