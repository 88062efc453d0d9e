// Package logs adds the attributes of a job or a webhook delivery to every log line that is written under its context.
package logs

import (
	"context"
	"log/slog"
	"slices"
	"sync"
)

// The keys of those attributes.
const (
	Delivery   = "delivery"   // the forge's id
	Repository = "repository" // owner/name
	Change     = "change"     // number of the pull request
	Run        = "run"        // of an apply, as in the address of its page
)

type scopeKey struct{}

// scope has the attributes of one context.
type scope struct {
	mu    sync.Mutex
	attrs []slog.Attr
}

// With returns a context whose log lines have some more attributes. A slog.LogValuer is evaluated when a line is
// written.
func With(ctx context.Context, attrs ...slog.Attr) context.Context {
	return context.WithValue(ctx, scopeKey{}, &scope{attrs: append(of(ctx), attrs...)})
}

// Add adds attributes to a context that With returned, for the lines from now on.
func Add(ctx context.Context, attrs ...slog.Attr) {
	if s, ok := ctx.Value(scopeKey{}).(*scope); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.attrs = append(s.attrs, attrs...)
	}
}

func of(ctx context.Context) []slog.Attr {
	s, ok := ctx.Value(scopeKey{}).(*scope)
	if !ok {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.attrs)
}

// Handler adds the context's attributes to each line, and passes it to next. It leaves out empty attributes, and most
// repeats of a warning or an error.
func Handler(next slog.Handler) slog.Handler {
	return handler{next, &repeats{byText: map[string]*repeat{}}}
}

type handler struct {
	slog.Handler

	repeats *repeats
}

// Handle implements slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	line := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for _, a := range of(ctx) {
		a.Value = a.Value.Resolve()
		if said(a.Value) {
			line.AddAttrs(a)
		}
	}
	r.Attrs(func(a slog.Attr) bool { line.AddAttrs(a); return true })
	write, omitted := h.repeats.admit(line)
	if !write {
		return nil
	}
	if omitted > 0 {
		line.AddAttrs(slog.Int("repeated", omitted))
	}
	return h.Handler.Handle(ctx, line)
}

// said reports whether a value is not empty, 0 or nil.
func said(v slog.Value) bool {
	return !v.Equal(slog.Value{}) && !v.Equal(slog.StringValue("")) && !v.Equal(slog.Int64Value(0))
}

// WithAttrs implements slog.Handler.
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.repeats}
}

// WithGroup implements slog.Handler.
func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.repeats}
}
