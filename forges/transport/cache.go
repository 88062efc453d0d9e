package transport

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Cache stores responses for conditional requests, because a 304 does not count against the primary rate limit. Its key
// is the URL and a scope that the caller names, such as the installation. The token would not do as the scope, because
// it changes every hour. It is safe for concurrent use.
type Cache struct {
	most int64 // bytes of bodies

	mu    sync.Mutex
	size  int64
	byKey *simplelru.LRU[string, *stored]
}

type stored struct {
	etag   string
	header http.Header
	packed []byte
	length int64 // of the body before it was packed
}

// NewCache keeps up to most bytes of bodies, the least recently used going
// first. No single body may take more than an eighth.
func NewCache(most int64) *Cache {
	c := &Cache{most: most}
	// The limit is on bytes, which keep enforces. NewLRU fails only for a size below 1.
	c.byKey, _ = simplelru.NewLRU(math.MaxInt, func(_ string, removed *stored) { c.size -= removed.length })
	return c
}

// Conditional makes reads conditional and replays the stored answer on a 304.
// Only GET answers 200 with an ETag are kept.
func (c *Cache) Conditional(next http.RoundTripper, scope string) http.RoundTripper {
	return roundTripper(func(req *http.Request) (*http.Response, error) {
		if req.Method != http.MethodGet || req.Header.Get("If-None-Match") != "" || req.Header.Get("Range") != "" {
			return next.RoundTrip(req)
		}
		key := scope + "\n" + req.Header.Get("Accept") + "\n" + req.URL.String()
		known := c.get(key)
		if known != nil {
			req = req.Clone(req.Context())
			req.Header.Set("If-None-Match", known.etag)
		}
		resp, err := next.RoundTrip(req)
		if err != nil {
			return nil, err
		}
		switch {
		case resp.StatusCode == http.StatusNotModified && known != nil:
			return known.replay(resp), nil
		case resp.StatusCode == http.StatusOK && resp.Header.Get("ETag") != "":
			return c.keep(key, resp)
		}
		return resp, nil
	})
}

// Forget drops everything of a scope, for an installation that lost a
// repository or was removed.
func (c *Cache) Forget(scope string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.byKey.Keys() {
		if strings.HasPrefix(key, scope+"\n") {
			c.byKey.Remove(key)
		}
	}
}

func (c *Cache) get(key string) *stored {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry, _ := c.byKey.Get(key)
	return entry
}

// keep stores an answer whose body is read to its end.
func (c *Cache) keep(key string, resp *http.Response) (*http.Response, error) {
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // already read to its end
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", resp.Request.URL.Path, err)
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	packed, err := pack(body)
	if err != nil {
		return nil, err
	}
	entry := &stored{etag: resp.Header.Get("ETag"), header: resp.Header.Clone(), packed: packed, length: int64(len(body))}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.byKey.Remove(key)
	if int64(len(body)) > c.most/8 {
		return resp, nil
	}
	c.byKey.Add(key, entry)
	c.size += int64(len(body))
	for c.size > c.most {
		c.byKey.RemoveOldest()
	}
	return resp, nil
}

// replay answers 200 with the stored body and headers, Link among them, under
// the fresh rate limit headers.
func (s *stored) replay(fresh *http.Response) *http.Response {
	_ = fresh.Body.Close() // a 304 has none
	header := s.header.Clone()
	for name, values := range fresh.Header {
		if strings.HasPrefix(name, "X-Ratelimit-") || name == "Date" {
			header[name] = values
		}
	}
	fresh.Status, fresh.StatusCode = "200 OK", http.StatusOK
	fresh.Header, fresh.Body, fresh.ContentLength = header, flate.NewReader(bytes.NewReader(s.packed)), s.length
	return fresh
}
