//go:build e2e || soak

package soundness_test

import (
	"io"
	"net/http"
	"sync"
)

// backend is an http state backend that can be told to refuse writes.
type backend struct {
	mu      sync.Mutex
	state   []byte
	refuses bool
}

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case r.Method == http.MethodPost && b.refuses:
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodPost:
		b.state = body
	case b.state == nil:
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = w.Write(b.state)
	}
}
