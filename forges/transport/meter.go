package transport

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/chant-bot/chant/forges"
)

// reservePercent of each rate limit is left for webhooks and commands.
const reservePercent = 20

// Meter tracks the clock and the rate limits in one credential's responses.
type Meter struct {
	next http.RoundTripper
	now  func() time.Time

	mu       sync.Mutex
	date     time.Time            // of the latest response, by the forge's clock
	received time.Time            // the same moment by the local clock
	lowUntil map[string]time.Time // by budget, by the forge's clock
}

// NewMeter returns a transport that observes the responses of next.
func NewMeter(next http.RoundTripper, now func() time.Time) *Meter {
	return &Meter{next: next, now: now, lowUntil: map[string]time.Time{}}
}

// RoundTrip implements http.RoundTripper.
func (m *Meter) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := m.next.RoundTrip(req)
	if err == nil {
		m.observe(resp.Header)
	}
	return resp, err
}

func (m *Meter) observe(h http.Header) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.received = m.now()
	date, err := http.ParseTime(h.Get("Date"))
	if err != nil {
		date = m.received
	}
	m.date = date
	limit, limitErr := strconv.Atoi(limitHeader(h, "Limit"))
	remaining, remainingErr := strconv.Atoi(limitHeader(h, "Remaining"))
	reset, resetErr := strconv.ParseInt(limitHeader(h, "Reset"), 10, 64)
	if errors.Join(limitErr, remainingErr, resetErr) != nil {
		return
	}
	budget := cmp.Or(limitHeader(h, "Resource"), limitHeader(h, "Name"))
	delete(m.lowUntil, budget)
	if remaining*100 < limit*reservePercent {
		m.lowUntil[budget] = date.Add(min(time.Unix(reset, 0).Sub(date), maxWait))
	}
}

// Usage implements forges.Metered.
func (m *Meter) Usage() forges.Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	usage := forges.Usage{Now: m.date}
	for _, until := range m.lowUntil {
		usage.Low = usage.Low || m.now().Sub(m.received) < until.Sub(m.date)
	}
	return usage
}
