//go:build e2e || soak

package app

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestTheFirstPageWaitsForSavedSettings(t *testing.T) {
	t.Parallel()
	for saved, want := range map[bool]int{false: http.StatusServiceUnavailable, true: http.StatusSeeOther} {
		response := httptest.NewRecorder()
		handler := new(lifecycle).beforeSetup(nil, func(context.Context) (bool, error) { return saved, nil })
		if handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)); response.Code != want {
			t.Errorf("saved is %t: got %d, want %d", saved, response.Code, want)
		}
	}
}
