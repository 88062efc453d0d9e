package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"time"
)

// cloudLatency is what a meter adds to each call.
const cloudLatency = 50 * time.Millisecond

// meter is a proxy in front of moto that counts a provider's calls, and can delay them as a real cloud does.
type meter struct {
	*httptest.Server
	slow      atomic.Bool
	calls     atomic.Int64
	lastWrite atomic.Int64 // the number of the last call that wrote a parameter
}

func newMeter(moto string) (*meter, error) {
	target, err := url.Parse(moto)
	if err != nil {
		return nil, err
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	m := &meter{}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		number := m.calls.Add(1)
		if req.Header.Get("X-Amz-Target") == "AmazonSSM.PutParameter" {
			m.lastWrite.Store(number)
		}
		if m.slow.Load() {
			time.Sleep(cloudLatency)
		}
		proxy.ServeHTTP(w, req)
	}))
	return m, nil
}

// start returns a function that tells how many calls were made since.
func (m *meter) start() func() float64 {
	before := m.calls.Load()
	return func() float64 { return float64(m.calls.Load() - before) }
}

// sinceWrite counts the AWS calls since the last one that wrote an SSM parameter, which is the benchmark's change.
func (m *meter) sinceWrite() float64 { return float64(m.calls.Load() - m.lastWrite.Load()) }
