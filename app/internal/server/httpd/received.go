package httpd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/sql/store"
)

func (h *historyPages) deliveries(r *http.Request) (pages.Page, error) {
	rows, older, err := readable(r, pageSize,
		func(before int64, n int) ([]store.Delivery, error) {
			return h.inbox.List(r.Context(), "", before, n)
		},
		func(d store.Delivery) (int64, string, bool) { return d.ID, d.Repo.Key(), true })
	if err != nil {
		return nil, err
	}
	page := pages.Deliveries{Frame: h.out.frame(r, "Deliveries", "deliveries")}
	for _, d := range rows {
		page.Deliveries = append(page.Deliveries, deliveryOf(d))
	}
	page.Older = olderURL(r, older)
	return page, nil
}

// before returns the ID from which a list continues, or 0 for its first page.
func before(r *http.Request) int64 {
	id, _ := strconv.ParseInt(r.URL.Query().Get("before"), 10, 64)
	return id
}

func deliveryOf(d store.Delivery) pages.Delivery {
	shown := pages.Delivery{
		URL: fmt.Sprintf("/deliveries/%d", d.ID), GUID: d.GUID, Forge: d.Instance.String(), Event: d.Event, Action: d.Action,
		Status: deliveryStatus(d.State), Outcome: d.Outcome, At: d.ReceivedAt, OutcomeAt: d.OutcomeAt,
	}
	if d.Repo.ID != 0 {
		shown.Repo = d.Repo.FullName()
	}
	return shown
}

func deliveryStatus(s store.DeliveryState) string {
	switch s {
	case store.DeliveryPending:
		return "queued"
	case store.DeliveryDone:
		return "handled"
	}
	return string(s)
}

// maxBody is how many bytes of a webhook's body a page shows.
const maxBody = 64 << 10

// delivery shows a webhook delivery with its stored headers and body. Like every page, it hides what looks like a
// secret.
func (h *historyPages) delivery(r *http.Request) (pages.Page, error) {
	id, err := pathID(r)
	if err != nil {
		return nil, err
	}
	d, err := h.inbox.Get(r.Context(), id)
	if err != nil {
		return nil, err
	}
	page := pages.DeliveryPage{Frame: h.out.frame(r, fmt.Sprintf("Delivery %d", id), "deliveries"), Delivery: deliveryOf(d)}
	// A body can hold what a reader may not see on the forge, such as a confidential comment.
	page.Restricted = !viewerOf(r).operator
	if page.Restricted {
		return page, nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.Header)) {
		page.Headers += name + ": " + d.Header[name] + "\n"
	}
	page.Body, page.LeftOut = bodyText(d.Body)
	return page, nil
}

// bodyText formats a webhook's body, and returns how many bytes it leaves out. It cuts at the end of a line, because
// redaction may not recognize half of a secret.
func bodyText(body []byte) (text string, leftOut int) {
	var lines bytes.Buffer
	if json.Indent(&lines, body, "", "  ") != nil {
		lines.Reset()
		lines.Write(body)
	}
	text = lines.String()
	if len(text) <= maxBody {
		return text, 0
	}
	text = text[:strings.LastIndexByte(text[:maxBody], '\n')+1]
	return text, lines.Len() - len(text)
}
