//go:build e2e || soak

package browsertest

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// recorder collects the failures that a test expects.
type recorder struct {
	testing.TB

	failures []string
}

func (r *recorder) Errorf(format string, args ...any) {
	r.failures = append(r.failures, fmt.Sprintf(format, args...))
}

func TestSubmitsAFormAndFindsOverflow(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `<!doctype html><body style="margin:0"><form><input name="q"><button>Go</button></form><p style="width:600px">Got %s`,
			html.EscapeString(r.FormValue("q")))
	}))
	t.Cleanup(server.Close)
	seen := &recorder{TB: t}
	b := Start(seen)
	b.Open(server.URL)
	b.Fill("input", "this")
	b.Follow("button")
	b.WaitText("Got this")
	b.Look("wide")
	if !slices.Equal(seen.failures, []string{"wide is 600 pixels wide on a phone of 375", `wide has controls that are too small on a phone: ["Go"]`}) {
		t.Errorf("failures: %q", seen.failures)
	}
}
