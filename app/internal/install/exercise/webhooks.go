package exercise

import (
	"bytes"
	"context"
	"slices"
	"strings"
)

// inbox is what the server has received from the repository during the exercise.
type inbox struct {
	after    int64
	seen     map[int64]bool
	events   []string
	testPush bool
}

func (r *run) skipEarlierWebhooks(ctx context.Context) error {
	r.inbox.seen = map[int64]bool{}
	newest, err := r.Deliveries.List(ctx, "", 0, 1)
	if len(newest) > 0 {
		r.inbox.after = newest[0].ID
	}
	return err
}

func (r *run) readWebhooks(ctx context.Context) error {
	for before := int64(0); ; {
		page, err := r.Deliveries.List(ctx, "", before, 100)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, d := range page {
			if d.ID <= r.inbox.after {
				return nil
			}
			before = d.ID
			if d.Repo.Key() != r.client.Repo.Key() || r.inbox.seen[d.ID] {
				continue
			}
			if err := r.readWebhook(ctx, d.ID); err != nil {
				return err
			}
		}
	}
}

func (r *run) readWebhook(ctx context.Context, id int64) error {
	d, err := r.Deliveries.Get(ctx, id)
	if err != nil {
		return err
	}
	r.inbox.seen[id] = true
	r.inbox.events = append(r.inbox.events, d.Event)
	r.inbox.testPush = r.inbox.testPush || bytes.Contains(d.Body, []byte(r.id))
	r.Recorder.add(strings.TrimSpace("webhook "+d.Event+" "+d.Action), d.Body)
	return nil
}

func (r *run) delivered(ctx context.Context) (result, error) {
	if err := r.readWebhooks(ctx); !r.inbox.testPush {
		return pending("the server has not received it"), err
	}
	return passed("the server received the signed webhook of the test push"), nil
}

func (r *run) listWebhooks(ctx context.Context) (result, error) {
	err := r.readWebhooks(ctx)
	kinds := slices.Compact(slices.Sorted(slices.Values(r.inbox.events)))
	return passed("the server stored %d: %s", len(r.inbox.events), strings.Join(kinds, ", ")), err
}
