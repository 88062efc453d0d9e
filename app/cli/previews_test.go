//go:build e2e || soak

package cli

import (
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// previewing makes file-put a kind with previews. reshape makes a preview wrong.
type previewing struct {
	kinds.Driver

	reshape func(*changeset.Part)
}

func (d previewing) Preview(ctx context.Context, t engine.Target, _ []project.Read, sink engine.Sink) (engine.Planned, error) {
	t.Input["value"] = digest.StringOf("stand-in")
	p, err := d.Plan(ctx, t, sink)
	if err != nil {
		return p, err
	}
	shape, err := cover.NewShape(p.Part, []string{"stand-in"})
	p.Part = shape.Part
	if d.reshape != nil {
		d.reshape(&p.Part)
	}
	return p, err
}

func previewedWorkspace(t *testing.T, reshape func(*changeset.Part)) *workspace {
	t.Helper()
	files := twoComponents()
	files["b.component.yaml"] = component("b", "", "{kind: file-put, source: b.txt, value: [{stackOutput: {stack: a, name: content}}]}")
	w := newWorkspace(t, files)
	open := w.kind.Open
	w.kind.Open = func(r kinds.Runtime) (kinds.Driver, error) {
		d, err := open(r)
		return previewing{d, reshape}, err
	}
	return w
}

func TestAPreviewSparesTheRoundOnlyIfItMatches(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		command, flags, gates string
		reshape               func(*changeset.Part)
	}{
		"waves":   {"apply", "--wave-gate release", "pr-apply", nil},
		"promote": {"promote", "--gate go", "go", nil},
		"more":    {"apply", "", "pr-apply pr-apply-round-2", func(p *changeset.Part) { p.Entries = nil }},
		"less": {"apply", "", "pr-apply pr-apply-round-2", func(p *changeset.Part) {
			p.Entries = append(p.Entries, p.Entries[0])
			p.Entries[1].Address = "other"
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := previewedWorkspace(t, tc.reshape)
			if got := strings.Join(w.runApproving(Done, tc.command, tc.flags+" --resume .chant/record --resume-key env:KEY"), " "); got != tc.gates {
				t.Errorf("approved at %q, want %q", got, tc.gates)
			}
			w.has("b", `b["a"]`)
		})
	}
}

func TestReadersOfAnArtifactNeedNoRound(t *testing.T) {
	t.Parallel()
	for command, flags := range gatedCommands() {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			var uploaded atomic.Pointer[string]
			s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPut {
					uploaded.Store(&r.URL.Path)
				} else {
					w.WriteHeader(http.StatusNotFound)
				}
			}))
			defer s3.Close()
			w := newWorkspace(t, map[string]string{
				"empty": "", "src/README.md": "one", "bucket.txt": "bucket",
				"store.component.yaml": component("store", "", "{kind: file-put, source: bucket.txt}"),
				"app.component.yaml": component("app", "", "{kind: zip-package, source: src, into: app.zip}",
					`{kind: publish-artifact, from: "archive:app.zip", to: {stackOutput: {stack: store, name: content}}}`,
					`{kind: file-put, source: empty, value: "@app.publish.uri"}`),
				"other.component.yaml": component("other", "", `{kind: file-put, source: empty, value: "@app.publish.key"}`),
			})
			w.environ = []string{"AWS_ENDPOINT_URL=" + s3.URL, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test"}
			w.write(filepath.Join(w.targets, "store"), "bucket")
			w.push(map[string]string{"src/README.md": "two"})
			if gates := w.runApproving(Done, command, flags); len(gates) != 1 || uploaded.Load() == nil {
				t.Fatalf("approved at %q:\n%s", gates, w.stdout)
			}
			w.has("app", "s3:/"+*uploaded.Load())
			w.has("other", strings.TrimPrefix(*uploaded.Load(), "/bucket/"))
		})
	}
}
